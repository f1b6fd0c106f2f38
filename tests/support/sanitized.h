#pragma once
// Defines CONEY_SANITIZED under AddressSanitizer and ThreadSanitizer. They keep freed memory and
// add their own, so a test cannot measure the memory of a broker.

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define CONEY_SANITIZED
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define CONEY_SANITIZED
#endif
#endif
