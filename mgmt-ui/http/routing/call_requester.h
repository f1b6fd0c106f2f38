#pragma once
// The caller of a request as the broker's rules see it (broker/access/rules). The call outlives it.
// Used by the management's thread.

#include "broker/access/rules/requester.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

class CallRequester final : public Requester {
 public:
  explicit CallRequester(const Call& call) : call_(call) {}

  const Catalog& catalog() const override { return call_.catalog(); }
  const Config& config() const override { return call_.config(); }
  const std::string& user() const override { return call_.caller.name; }
  const Principal& principal() const override { return principal_; }
  bool is_trusted() const override { return call_.caller.is_local; }
  std::optional<std::string_view> client_id() const override { return std::nullopt; }
  std::optional<bool> decide(const Question& question) override {
    if (call_.may(question)) return true;
    return call_.unanswered.contains(question.key()) ? std::nullopt : std::optional(false);
  }
  std::string refusal_detail(const Question&) const override { return {}; }

 private:
  const Call& call_;
  const Principal principal_ = call_.caller.principal();
};

}  // namespace coney::management
