// Gives the calling thread the name that `top -H` and profilers show.
#pragma once

#include <pthread.h>

#include <string>
#include <string_view>

namespace coney {

// The kernel keeps the first nine bytes of `job`.
inline void name_this_thread(std::string_view job) {
  ::pthread_setname_np(::pthread_self(), std::string("coney-").append(job.substr(0, 9)).c_str());
}

}  // namespace coney
