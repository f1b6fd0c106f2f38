#pragma once
// TLS for the links between nodes. A session works on memory: the link moves its bytes, so that one
// system call carries many records.

#include <openssl/types.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "broker/cluster/memory_wire.h"
#include "persistence/groups/payload.h"

namespace coney {

// TLS 1.3 without certificates: its pre-shared key is derived from the cluster's secret. The node
// that dials proves first that it has the key, so a caller without it learns nothing.
class SharedKeyContext {
 public:
  // The derivation is slow on purpose, to slow down whoever guesses at a recorded handshake.
  // A caller may also use the key of `accepted_secret`, unless that is empty.
  explicit SharedKeyContext(std::string_view secret, std::string_view accepted_secret = {});
  ~SharedKeyContext();
  SharedKeyContext(const SharedKeyContext&) = delete;
  SharedKeyContext& operator=(const SharedKeyContext&) = delete;

  SSL_CTX* native() const { return context_; }

 private:
  struct Key {
    explicit Key(std::string_view secret);
    unsigned copy(unsigned char* to, unsigned room) const;

    std::array<unsigned char, 32> bytes{};
    std::string identity;  // Tells the node that accepts which of its keys the caller uses.
  };
  static const SharedKeyContext& of(SSL* session);

  const Key key_;
  std::optional<Key> accepted_key_;
  SSL_CTX* const context_;
};

class LinkTls {
 public:
  // The first byte of a connection that begins with TLS. No unencrypted greeting begins so.
  static constexpr char kFirstByte = 0x16;
  enum class Handshake : std::uint8_t { kUnderWay, kDone, kWrongKey, kFailed };

  LinkTls(SSL_CTX* context, bool dials);

  // Takes bytes that came from the network, without a copy. They must stay where they are until
  // shake_hands() or decrypt() has asked for more, or has failed.
  void receive(std::string_view bytes);
  // Returns the bytes that have to go to the network; null if there are none.
  Payload take_output();

  Handshake shake_hands();
  // Returns bytes that only the two ends of this session know.
  std::optional<std::string> session_key();
  // Returns how many bytes it has put into `room`; 0 if more must be received, nullopt on an error.
  std::optional<std::size_t> decrypt(std::span<char> room);
  // Takes a few hundred kilobytes from the front of `pieces`. Returns false on an error.
  bool encrypt(std::deque<Payload>& pieces);
  // Returns the alert that ends the session in good order; null after an error.
  Payload close();

  // The reason of the last error.
  const std::string& failure() const { return failure_; }

 private:
  bool needs_input(int result);
  std::string_view next_record(std::deque<Payload>& pieces);

  std::unique_ptr<MemoryWire> wire_ = std::make_unique<MemoryWire>();
  std::unique_ptr<SSL, void (*)(SSL*)> session_;
  std::string record_;  // Small pieces are gathered here.
  std::string failure_;
};

}  // namespace coney
