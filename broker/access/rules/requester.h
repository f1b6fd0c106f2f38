#pragma once
// The party that the rules of this folder are checked for: a client of any protocol, or a caller of
// the HTTP API. Used on the thread that owns the catalog.
//
// A rule returns the error for the client, or nullopt if the request may go on. It also returns an
// error while a login backend has yet to be asked. The requester has then noted the question. Its
// owner drops the error, asks the backend and repeats the request; see login/permits.h.

#include <optional>
#include <string>
#include <string_view>

#include "broker/access/login/backend/question.h"
#include "broker/topology/protocol_error.h"

namespace coney {

class Catalog;
struct Config;
struct Principal;

class Requester {
 public:
  virtual const Catalog& catalog() const = 0;
  virtual const Config& config() const = 0;
  virtual const std::string& user() const = 0;
  virtual const Principal& principal() const = 0;
  // The broker's own shovels and the callers on its local socket have no user, and every right.
  virtual bool is_trusted() const = 0;
  // Topic permissions may refer to it.
  virtual std::optional<std::string_view> client_id() const = 0;

  // Returns nullopt, and notes the question, if a login backend has to be asked.
  virtual std::optional<bool> decide(const Question& question) = 0;
  // The text that follows "refused for user ..." in the error of a question that was denied.
  virtual std::string refusal_detail(const Question& question) const = 0;

 protected:
  Requester() = default;
  ~Requester() = default;
};

// Is nullopt if nothing is wrong.
using MaybeError = std::optional<ProtocolError>;

}  // namespace coney
