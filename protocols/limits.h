#pragma once
// The fixed limits on what one client can repeat or make long. Each is checked before the work that
// it bounds, and never against stored data. Limits that an operator can set are configuration keys.
//
// tests/layers/limits_page.py makes the tables of docs/limits.md from this file. In each comment,
// the first sentence says what is counted, and the rest what happens beyond the limit.

#include <cstddef>

namespace coney::limit {

inline constexpr std::size_t kKiB = 1024, kMiB = 1024 * kKiB;

// ---- All protocols ----

// Answers that a client has not read, beyond its deliveries or one returned message. The connection
// is not read until the client has caught up.
inline constexpr std::size_t kUnreadAnswers = 8 * kMiB;
// Such answers on a node without [spare memory](#spare-memory). The same happens.
inline constexpr std::size_t kUsualUnreadAnswers = 2 * kMiB;
// A will, or the arguments of a consumer, queue, exchange or binding. The request needs spare
// memory.
inline constexpr std::size_t kUsualKeptField = 4 * kKiB;
// The unfinished frame that a connection may always have. Larger frames [take
// turns](#large-frames).
inline constexpr std::size_t kOwnUnfinishedFrame = 256 * kKiB;
// Routing keys of a message, with `CC`, `BCC` and `x-cc`. The message is refused.
inline constexpr std::size_t kRoutingKeys = 32'768;
// The size of these keys together. The message is refused.
inline constexpr std::size_t kRoutingKeyBytes = 1 * kMiB;
// User properties of an MQTT packet, and entries in each map of an AMQP 1.0 message. The connection
// or the link is closed.
inline constexpr std::size_t kProperties = 32'768;
// A binding key in imported definitions. The import is refused.
inline constexpr std::size_t kImportedBindingKey = 128 * kKiB;
// Bytes of a refused user's name in logs and events. The name is cut.
inline constexpr std::size_t kRefusedUserName = 255;
// A line of the log, in which a control character counts six times. The line is cut.
inline constexpr std::size_t kLogLine = 12 * kKiB;

// ---- MQTT ----

// A client id, unless its session has queues already. CONNECT is refused with 0x85.
inline constexpr std::size_t kClientId = 1 * kKiB;
// Slashes in a topic or a filter, as in Mosquitto. The connection is closed.
inline constexpr std::size_t kSlashes = 200;
// Filters in one packet. The connection is closed with 0x97.
inline constexpr std::size_t kFiltersOfPacket = 32'768;
// Levels of a filter, where each dot also begins a level. The filter is refused with 0x97.
inline constexpr std::size_t kLevelsOfFilter = 512;
// The levels of a usual filter. The filter needs spare memory.
inline constexpr std::size_t kUsualLevelsOfFilter = 16;
// The size of a usual filter. The filter needs spare memory.
inline constexpr std::size_t kUsualFilter = 256;
// The levels of a usual session's filters together. Each further filter needs spare memory.
inline constexpr std::size_t kUsualLevelsOfSession = 8192;
// Filters of a session. The filter is refused with 0x97.
inline constexpr std::size_t kFiltersOfSession = 32'768;
// The levels of these filters together. The filter is refused with 0x97.
inline constexpr std::size_t kLevelsOfSession = 200'000;
// The size of these filters together. The filter is refused with 0x97.
inline constexpr std::size_t kFilterBytesOfSession = 2 * kMiB;
// Shared subscriptions of a session. The filter is refused with 0x97.
inline constexpr std::size_t kShares = 256;
// The size of their filters together. The filter is refused with 0x97.
inline constexpr std::size_t kShareBytes = 128 * kKiB;
// Packets for the overlapping subscriptions that match a message, if the client follows Mosquitto.
// They share one packet.
inline constexpr std::size_t kPacketsOfMessage = 16;
// Filters whose retained messages are still due. The connection is closed with 0x97.
inline constexpr std::size_t kDueRetainedFilters = 4 * kMiB;

// ---- AMQP 1.0 ----

// The name of a link. The link is refused.
inline constexpr std::size_t kLinkName = 4 * kKiB;
// A filter of a source. The filter is not accepted.
inline constexpr std::size_t kSourceFilter = 128 * kKiB;
// Values of a stream filter. The filter is not accepted.
inline constexpr std::size_t kStreamFilterValues = 1'024;
// The incomplete messages of a connection, unless four of the largest messages are more. The
// session ends.
inline constexpr std::size_t kIncompleteMessages = 128 * kMiB;
// The annotations of the outcome `modified`. The session ends.
inline constexpr std::size_t kAddedAnnotations = 64 * kKiB;
// Such annotations for a range of any length. The next limit applies.
inline constexpr std::size_t kAnnotationsOfAnyRange = 1 * kKiB;
// Larger annotations times the deliveries of their range. The session ends.
inline constexpr std::size_t kRepeatedAnnotations = 1 * kMiB;
// The URI of a management request. The request is refused.
inline constexpr std::size_t kManagementUri = 4 * kKiB;
// The body of such a request, which may be a token. The request is refused.
inline constexpr std::size_t kManagementBody = 128 * kKiB;
// Direct replies that wait for a link's credit. Further replies are dropped.
inline constexpr std::size_t kWaitingReplies = 16 * kMiB;

// ---- STOMP ----

// Different headers of a frame, as in RabbitMQ. The connection is closed.
inline constexpr std::size_t kHeaders = 100;
// Header lines of a frame, with those that repeat a name. The connection is closed.
inline constexpr std::size_t kHeaderLines = 1'000;
// The id of a subscription. The frame gets an ERROR.
inline constexpr std::size_t kSubscriptionId = 4 * kKiB;
// A header that becomes an argument. The frame gets an ERROR.
inline constexpr std::size_t kArgumentHeader = 64 * kKiB;
// The open transactions of a connection. The connection is closed.
inline constexpr std::size_t kOpenTransactions = 64 * kMiB;

// ---- The stream protocol ----

// The properties of a subscription. The subscription is refused.
inline constexpr std::size_t kSubscriptionProperties = 64 * kKiB;

}  // namespace coney::limit
