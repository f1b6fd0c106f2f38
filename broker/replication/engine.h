#pragma once
// Wraps libraft's step interface for C++, because libraft's header compiles only as C11. RaftGroup
// adds the rules that libraft leaves to its user.
//
// An engine is pure. An event goes in with the time in milliseconds, and the resulting work comes
// out as flags, which must be read before the next event. One thread at a time. Each event returns
// 0 or a libraft error. After any error except kEngineRefused, the engine must not be used again.

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct coney_engine;

enum { kEngineRefused = -1 };  // Not the leader, or not possible now; nothing was done.

enum coney_engine_flags {
  kEngineVote = 1,      // term or vote changed
  kEngineEntries = 2,   // there are entries to log
  kEngineSnapshot = 4,  // the received snapshot has to be installed
  kEngineRole = 8,
  kEngineCommit = 16,
};

enum coney_engine_role { kEngineFollower = 1, kEngineCandidate, kEngineLeader };

struct coney_engine_member {
  uint64_t id;
  bool votes;
};

struct coney_engine_members {
  const struct coney_engine_member* list;
  unsigned count;
  uint64_t index;  // The index of the entry that set these members.
};

// The engine needs no payloads. It reads `members` only for a membership change.
struct coney_engine_entry {
  uint64_t term;
  uint8_t kind;  // 1: command, 2: no-op, 3: membership change
  struct coney_engine_members members;
};

enum coney_engine_message_kind {
  kEngineAppend = 1,
  kEngineAppendResult,
  kEngineVoteRequest,
  kEngineVoteResult,
  kEngineInstall,
  kEngineElectNow,
};

struct coney_engine_message {
  uint8_t kind;
  uint8_t version;
  bool pre_vote;
  bool disrupt;  // The leader itself asked for this election.
  bool granted;
  uint64_t peer;  // The recipient or the sender.
  uint64_t term;
  uint64_t index;  // The index before the sent entries, the last index, or the snapshot's index.
  uint64_t index_term;
  uint64_t commit;         // kEngineAppend: the leader's commit index.
  uint64_t rejected;       // kEngineAppendResult: the index that did not match; 0 on success.
  unsigned entries;        // kEngineAppend: how many entries follow `index`.
  uint64_t members_index;  // kEngineInstall: the entry that set the snapshot's members.
};

struct coney_engine_snapshot {
  uint64_t index;
  uint64_t term;
  struct coney_engine_members members;
};

// Timeouts are in milliseconds, and `in_flight` counts entries.
struct coney_engine_options {
  unsigned heartbeat;
  unsigned election;
  unsigned install;
  unsigned in_flight;
  unsigned seed;
  // A member votes whenever it is asked, as Raft specifies. libraft votes only if the member's log
  // says that it is a voter, which the log may not say yet.
  bool asked_votes;
};

// Returns null if memory is exhausted.
struct coney_engine* coney_engine_new(uint64_t id, const struct coney_engine_options* options);
void coney_engine_free(struct coney_engine* engine);

// Changes the election timeout.
void coney_engine_set_election(struct coney_engine* engine, unsigned milliseconds);

// The first event. `snapshot` may be null, and `entries` follow the snapshot.
int coney_engine_start(struct coney_engine* engine, uint64_t now, uint64_t term, uint64_t vote,
                       const struct coney_engine_snapshot* snapshot,
                       const struct coney_engine_entry* entries, unsigned count);
int coney_engine_receive(struct coney_engine* engine, uint64_t now,
                         const struct coney_engine_message* message,
                         const struct coney_engine_entry* entries);
int coney_engine_submit(struct coney_engine* engine, uint64_t now,
                        const struct coney_engine_entry* entries, unsigned count);
int coney_engine_persisted(struct coney_engine* engine, uint64_t now, uint64_t index);
int coney_engine_compacted(struct coney_engine* engine, uint64_t now,
                           const struct coney_engine_snapshot* snapshot, unsigned trailing);
int coney_engine_members_committed(struct coney_engine* engine, uint64_t now,
                                   const struct coney_engine_members* members);
int coney_engine_timeout(struct coney_engine* engine, uint64_t now);
int coney_engine_catch_up(struct coney_engine* engine, uint64_t now, uint64_t member);
int coney_engine_transfer(struct coney_engine* engine, uint64_t now, uint64_t member);

// The work that results from the last event.
unsigned coney_engine_flags(const struct coney_engine* engine);
uint64_t coney_engine_first_entry(const struct coney_engine* engine);  // with kEngineEntries
unsigned coney_engine_entry_count(const struct coney_engine* engine);
unsigned coney_engine_message_count(const struct coney_engine* engine);
struct coney_engine_message coney_engine_message_at(const struct coney_engine* engine, unsigned at);

uint64_t coney_engine_term(const struct coney_engine* engine);
uint64_t coney_engine_vote(const struct coney_engine* engine);
uint64_t coney_engine_commit(const struct coney_engine* engine);
uint64_t coney_engine_stored(const struct coney_engine* engine);  // The last persisted index.
uint64_t coney_engine_leader(struct coney_engine* engine);        // 0 if no leader is known.
uint64_t coney_engine_next_timeout(const struct coney_engine* engine);
enum coney_engine_role coney_engine_role(struct coney_engine* engine);
// Leader only. Returns the index up to which a member's log is known to match; 0 for a non-member.
uint64_t coney_engine_match(const struct coney_engine* engine, uint64_t member);
bool coney_engine_catching_up(const struct coney_engine* engine, uint64_t member);
bool coney_engine_caught_up(const struct coney_engine* engine, uint64_t member);
bool coney_engine_transferring(const struct coney_engine* engine);

#ifdef __cplusplus
}
#endif
