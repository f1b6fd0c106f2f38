#pragma once
#include <string>
#include <string_view>

#include "persistence/backup/manifest.h"
#include "persistence/file/crc32c.h"
#include "tests/fuzz/check.h"

namespace coney::fuzz {

// The lines of a backup's manifest, as they are and with the right checksum: no name of an accepted
// manifest leads out of the data directory.
inline void manifest(std::string_view input) {
  using amqp::fuzz::check;
  const std::string text(input);
  for (const std::string& each : {text, text + "end " + std::to_string(crc32c(text)) + "\n"}) {
    const auto read = decode_manifest(each);
    if (!read) continue;
    for (const BackupFile& file : read->files) {
      check(file.name.find("..") == std::string::npos && file.name.front() != '/',
            "a name is local");
    }
    const auto again = decode_manifest(encode_manifest(*read));
    check(again && *again == *read, "a manifest can be written again");
  }
}

}  // namespace coney::fuzz
