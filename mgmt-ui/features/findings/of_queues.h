#pragma once
// The rules for queues. Pure. `trend` is empty if the queue has none.

#include "mgmt-ui/features/findings/finding.h"
#include "mgmt-ui/features/findings/queue_memory.h"

namespace coney::management::findings {

// ---- rules that need only the memory, and so apply to any number of queues ----

bool has_waiting_dead_letters(const QueueMemory& memory, const TrendView& trend);
bool exceeds_threshold(const QueueMemory& memory);
void check_waiting_messages(const QueueMemory& memory, const TrendView& trend, Findings& found);
Finding of_down_queue(const QueueRecord& queue, std::string_view node);
// Stands for the findings of so many queues, for which the list has no room.
Finding of_unlisted_queues(std::size_t queues);

// ---- rules that also read the queue's view ----

// Whether check_queue() may find something even without a trend or an unacknowledged message.
bool is_suspect(const QueueMemory& memory);
// `oldest` is the queue's oldest unacknowledged message, and may be missing.
void check_queue(const QueueMemory& memory, const QueueHealthView& queue, const TrendView& trend,
                 const std::optional<UnackedView>& oldest, Findings& found);

// "orders (/)"
std::string label_of(const QueueRecord& queue);
// Adds the queue's identity, and its page unless the finding has another.
Finding about_queue(const QueueRecord& queue, Finding finding);

}  // namespace coney::management::findings
