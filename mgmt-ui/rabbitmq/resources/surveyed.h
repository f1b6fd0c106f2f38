#pragma once
// For handlers that judge by the copies that queues really have.

#include "mgmt-ui/http/routing/call.h"
#include "mgmt-ui/views/cluster/cluster_copies.h"

namespace coney::management {

// Replies after ClusterCopies::survey(). The catalog may change meanwhile, so the functions must
// look their queues up again.
using SurveyedReply = std::function<Reply(const ClusterCopies&)>;
Reply after_survey(Call& call, std::chrono::milliseconds patience,
                   const ClusterCopies::Test& is_settled, const SurveyedReply& reply);
Reply after_survey(Call& call, const SurveyedReply& reply);

// {"queues": [{"vhost", "name", "loses": "last_copy" or "majority"}]}
Answer losses_answer(QueueLosses losses);
// The answer to a request with "if_safe".
Answer refusal_of_losses(const QueueLosses& losses);

}  // namespace coney::management
