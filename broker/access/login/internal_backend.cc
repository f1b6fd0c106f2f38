#include "broker/access/login/internal_backend.h"

#include <fmt/format.h>

#include "broker/model/auth/password_hash.h"

namespace coney {

LoginAnswer log_in_internally(const Catalog& catalog, const Credentials& credentials) {
  const User* user = catalog.find_user(credentials.user);
  if (credentials.is_vouched_for) {
    if (!user) return {Verdict::denied("no such user")};
    return {Verdict::allowed("the user exists"), credentials.user};
  }
  // A user who does not exist takes the time of one who does.
  static const std::string kNobody = *hash_password("nobody", PasswordHashing::kSha256, {});
  const bool is_right = verify_password(credentials.password.value_or(""),
                                        user ? user->record->password_hash : kNobody,
                                        user ? user->record->hashing : PasswordHashing::kSha256);
  if (!user) return {Verdict::denied("no such user")};
  if (user->record->password_hash.empty()) return {Verdict::denied("the user has no password")};
  if (!is_right) return {Verdict::denied("wrong password")};
  return {Verdict::allowed("the password is right"), credentials.user};
}

bool decide_internally(const Catalog& catalog, std::string_view user, const Question& question) {
  if (question.kind == Question::Kind::kVhost) return catalog.has_access(user, question.vhost);
  if (question.kind != Question::Kind::kTopic)
    return catalog.allowed(user, question.vhost, question.access, question.name);
  return catalog.topic_allowed({user, question.client}, question.vhost, question.name,
                               question.access, question.routing_key);
}

std::string explain_internally(const Catalog& catalog, std::string_view user,
                               const Question& question) {
  const bool writes = question.access == Access::kWrite;
  if (question.kind == Question::Kind::kTopic) {
    const auto topic = catalog.find_topic_permission(user, question.vhost, question.name);
    if (!topic)
      return "the user has no topic permission for this exchange, so every key is allowed";
    return fmt::format("the topic permission is '{}'", writes ? topic->write : topic->read);
  }
  const auto permission = catalog.find_permission(user, question.vhost);
  if (!permission) return "the user has no permissions in this vhost";
  if (question.kind == Question::Kind::kVhost) return "the user has permissions in this vhost";
  const std::string& pattern = question.access == Access::kConfigure ? permission->configure
                               : writes                              ? permission->write
                                                                     : permission->read;
  return fmt::format("the {} permission is '{}'", to_string(question.access), pattern);
}

}  // namespace coney
