#pragma once
// A condition that counts only when it has lasted, and that a short interruption does not end. It
// keeps a finding from flapping. Pure; times are those of Statistics::now().

#include <optional>

#include "mgmt-ui/views/stats/history.h"

namespace coney::management::findings {

class Lasting {
 public:
  // The condition is due when it holds `grace` after its beginning, and ends when it has not held
  // for `linger`. A longer grace does not take back a condition that is due.
  void update(bool holds, Millisecond now, Millisecond grace, Millisecond linger = 0) {
    if (holds) {
      if (!since_) since_ = now;
      held_at_ = now;
      is_due_ = is_due_ || now - *since_ >= grace;
    } else if (now - held_at_ >= linger) {
      *this = {};
    }
  }

  bool has_begun() const { return since_.has_value(); }
  bool is_due() const { return is_due_; }
  bool is_pending() const { return has_begun() && !is_due_; }
  Millisecond age(Millisecond now) const { return now - since_.value_or(now); }

 private:
  std::optional<Millisecond> since_;
  Millisecond held_at_ = 0;
  bool is_due_ = false;
};

}  // namespace coney::management::findings
