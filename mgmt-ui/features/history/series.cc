#include "mgmt-ui/features/history/series.h"

#include <openssl/evp.h>

#include "persistence/fields.h"

namespace coney::management {

history::SeriesId series_id(SeriesKind kind, std::string_view vhost, std::string_view name) {
  std::string key(1, static_cast<char>(kind));
  FieldWriter{key}(std::string(vhost));
  key += name;
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  EVP_Digest(key.data(), key.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
  return encoding::load<history::SeriesId>(reinterpret_cast<const char*>(digest.data()));
}

}  // namespace coney::management
