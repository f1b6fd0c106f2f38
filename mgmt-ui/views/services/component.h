#pragma once
// A part of the management that keeps state between requests, or works without any. Components
// belong to the management's thread, and `node/components.cc` lists them. They are destroyed when
// that thread has ended, so no callback of Services is called after its component is gone.

#include <memory>
#include <utility>
#include <vector>

namespace coney::management {

class Component {
 public:
  virtual ~Component() = default;
  // Is called about once a second, when the definitions and the statistics have been read.
  virtual void tick() {}
};

class Components {
 public:
  template <class T, class... Arguments>
  T& add(Arguments&&... arguments) {
    all_.push_back(std::make_unique<T>(std::forward<Arguments>(arguments)...));
    return static_cast<T&>(*all_.back());
  }
  // Returns null if the node has no such component.
  template <class T>
  T* find() const {
    for (const auto& component : all_) {
      if (auto* found = dynamic_cast<T*>(component.get())) return found;
    }
    return nullptr;
  }
  void tick() {
    for (const auto& component : all_) component->tick();
  }
  // A component may refer to those that were added before it.
  void clear() {
    while (!all_.empty()) all_.pop_back();
  }

 private:
  std::vector<std::unique_ptr<Component>> all_;
};

}  // namespace coney::management
