#pragma once
// Decides what a user may see of an event. It is applied when an event is read, by the permissions
// of that moment. It is also applied before an event is stored, because otherwise the number of
// events would tell whether a hidden message matches the filter.

#include <boost/json/object.hpp>
#include <functional>
#include <set>
#include <string>

#include "mgmt-ui/http/routing/call.h"

namespace coney::management::watch {

struct Viewer {
  const Vhost& vhost;
  const Caller& caller;
  std::function<bool(const Question&)> may;

  // Returns false if the whole event is hidden, and otherwise removes its hidden parts.
  bool admit(boost::json::object& event) const;
};

// The permissions of a watch's owner, in a form that any thread can use without waiting. A login
// backend is asked beforehand, about the queues and exchanges that exist then.
class OwnerRights {
 public:
  // It may leave questions in Call::unanswered. REQUIRES: the call's vhost exists.
  explicit OwnerRights(const Call& call);

  const std::string& user() const { return owner_.name; }
  // A user of the operating system and a user of the broker may have the same name.
  bool are_of(const Caller& caller) const {
    return caller.name == owner_.name && caller.is_local == owner_.is_local;
  }
  // As Viewer::admit(). The catalog is that of the calling thread.
  bool admit(const Catalog& catalog, const Vhost& vhost, boost::json::object& event) const;

 private:
  Caller owner_;
  std::optional<std::set<std::string>> grants_;  // Is unset if the catalog decides.
};

}  // namespace coney::management::watch
