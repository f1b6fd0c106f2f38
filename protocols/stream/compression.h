#pragma once
// Unpacks the contents of a batch, in the framings that clients use. Pure; any thread.
//
// - gzip: one or more members. A zlib stream is read too.
// - Snappy: the framing format, which the Java and Go clients send. Codecs that applications plug
//   into the other clients may send the stream format of snappy-java, or a raw block.
// - LZ4: one or more frames, or a raw block.
// - Zstandard: one or more frames.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "protocols/stream/entry.h"

namespace coney::stream_protocol {

// Returns nullopt if the compression is unknown, the data is damaged, or the result would have more
// than `most` bytes. It takes `most` bytes of memory, and at most 9 MiB for the decoder.
std::optional<std::string> decompress(Compression compression, std::string_view data,
                                      std::size_t most);

}  // namespace coney::stream_protocol
