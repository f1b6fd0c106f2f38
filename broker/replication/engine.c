#include "broker/replication/engine.h"

#include <inttypes.h>
#include <raft.h>
#include <stdio.h>
#include <string.h>

struct coney_engine {
  struct raft raft;
  struct raft_update update;
  bool asked_votes;
};

// libraft requires distinct addresses, but does not otherwise use them.
static int configuration(const struct coney_engine_members* members,
                         struct raft_configuration* out) {
  raft_configuration_init(out);
  for (unsigned i = 0; i < members->count; ++i) {
    char address[24];
    snprintf(address, sizeof address, "%" PRIu64, members->list[i].id);
    const int role = members->list[i].votes ? RAFT_VOTER : RAFT_STANDBY;
    const int error = raft_configuration_add(out, members->list[i].id, address, role);
    if (error == 0) continue;
    raft_configuration_close(out);
    return error;
  }
  return 0;
}

static int metadata(const struct coney_engine_snapshot* snapshot,
                    struct raft_snapshot_metadata* out) {
  out->index = snapshot->index;
  out->term = snapshot->term;
  out->configuration_index = snapshot->members.index;
  return configuration(&snapshot->members, &out->configuration);
}

static void free_entries(struct raft_entry* entries, unsigned count) {
  for (unsigned i = 0; i < count; ++i)
    if (entries[i].buf.base != entries[i].batch) raft_free(entries[i].buf.base);
  raft_free(entries);
}

// All entries share one batch, because libraft frees the first entry's batch when it rejects them.
static int make_entries(const struct coney_engine_entry* from, unsigned count,
                        struct raft_entry** out) {
  *out = NULL;
  if (count == 0) return 0;
  struct raft_entry* entries = raft_calloc(count, sizeof *entries);
  void* batch = raft_malloc(1);
  int error = entries && batch ? 0 : RAFT_NOMEM;
  for (unsigned i = 0; error == 0 && i < count; ++i) {
    entries[i].term = from[i].term;
    entries[i].type = (enum raft_entry_type)from[i].kind;
    entries[i].batch = batch;
    entries[i].buf.base = batch;
    if (from[i].kind != RAFT_CHANGE) continue;
    struct raft_configuration members;
    error = configuration(&from[i].members, &members);
    if (error != 0) break;
    error = raft_configuration_encode(&members, &entries[i].buf);
    raft_configuration_close(&members);
  }
  if (error == 0) {
    *out = entries;
    return 0;
  }
  if (entries) free_entries(entries, count);
  raft_free(batch);
  return error;
}

// Calls raft_step(), and frees `entries` and their batch unless libraft has done so.
static int step(struct coney_engine* engine, struct raft_event* event, uint64_t now,
                struct raft_entry* entries, unsigned count) {
  event->time = now;
  event->capacity = 0;
  void* batch = count > 0 ? entries[0].batch : NULL;
  const int error = raft_step(&engine->raft, event, &engine->update);
  if (error != 0 && event->type == RAFT_START) return error;  // libraft has freed everything.
  if (error == 0 && (engine->update.flags & RAFT_UPDATE_ENTRIES))
    raft_free(engine->update.entries.batch[0].batch);
  else if (event->type == RAFT_START || event->type == RAFT_SUBMIT)
    raft_free(batch);
  if (entries) free_entries(entries, count);
  return error;
}

static int step_alone(struct coney_engine* engine, enum raft_event_type type, uint64_t now) {
  struct raft_event event = {.type = type};
  return step(engine, &event, now, NULL, 0);
}

struct coney_engine* coney_engine_new(uint64_t id, const struct coney_engine_options* options) {
  struct coney_engine* engine = raft_calloc(1, sizeof *engine);
  if (!engine) return NULL;
  if (raft_init(&engine->raft, NULL, NULL, id, "") != 0) {
    raft_free(engine);
    return NULL;
  }
  engine->asked_votes = options->asked_votes;
  engine->raft.tracer = NULL;  // The tracer formats every message into one buffer for all threads.
  raft_seed(&engine->raft, options->seed);
  raft_set_heartbeat_timeout(&engine->raft, options->heartbeat);
  raft_set_election_timeout(&engine->raft, options->election);
  raft_set_install_snapshot_timeout(&engine->raft, options->install);
  raft_set_max_inflight_entries(&engine->raft, options->in_flight);
  raft_set_pre_vote(&engine->raft, true);
  return engine;
}

void coney_engine_free(struct coney_engine* engine) {
  if (!engine) return;
  raft_close(&engine->raft, NULL);
  raft_free(engine);
}

void coney_engine_set_election(struct coney_engine* engine, unsigned milliseconds) {
  raft_set_election_timeout(&engine->raft, milliseconds);
}

int coney_engine_start(struct coney_engine* engine, uint64_t now, uint64_t term, uint64_t vote,
                       const struct coney_engine_snapshot* snapshot,
                       const struct coney_engine_entry* entries, unsigned count) {
  struct raft_event event = {.type = RAFT_START};
  struct raft_snapshot_metadata restored;
  int error = make_entries(entries, count, &event.start.entries);
  if (error == 0 && snapshot) error = metadata(snapshot, &restored);
  if (error != 0) return error;
  event.start.term = term;
  event.start.voted_for = vote;
  event.start.metadata = snapshot ? &restored : NULL;
  event.start.start_index = snapshot ? snapshot->index + 1 : 1;
  event.start.n_entries = count;
  return step(engine, &event, now, event.start.entries, count);
}

static void fill(const struct coney_engine_message* from, struct raft_entry* entries,
                 struct raft_message* to) {
  to->server_id = from->peer;
  to->server_address = "";
  switch (from->kind) {
    case kEngineAppend:
      to->type = RAFT_APPEND_ENTRIES;
      to->append_entries = (struct raft_append_entries){
          .version = from->version,
          .term = from->term,
          .prev_log_index = from->index,
          .prev_log_term = from->index_term,
          .leader_commit = from->commit,
          .entries = entries,
          .n_entries = from->entries,
      };
      return;
    case kEngineAppendResult:
      to->type = RAFT_APPEND_ENTRIES_RESULT;
      to->append_entries_result = (struct raft_append_entries_result){
          .version = from->version,
          .term = from->term,
          .rejected = from->rejected,
          .last_log_index = from->index,
      };
      return;
    case kEngineVoteRequest:
      to->type = RAFT_REQUEST_VOTE;
      to->request_vote = (struct raft_request_vote){
          .version = from->version,
          .term = from->term,
          .candidate_id = from->peer,
          .last_log_index = from->index,
          .last_log_term = from->index_term,
          .disrupt_leader = from->disrupt,
          .pre_vote = from->pre_vote,
      };
      return;
    case kEngineVoteResult:
      to->type = RAFT_REQUEST_VOTE_RESULT;
      to->request_vote_result = (struct raft_request_vote_result){
          .version = from->version,
          .term = from->term,
          .vote_granted = from->granted,
          .pre_vote = from->pre_vote,
      };
      return;
    case kEngineInstall:  // Omits the members and the data, so that neither has to be freed.
      to->type = RAFT_INSTALL_SNAPSHOT;
      to->install_snapshot = (struct raft_install_snapshot){
          .version = from->version,
          .term = from->term,
          .last_index = from->index,
          .last_term = from->index_term,
          .conf_index = from->members_index,
      };
      return;
    default:
      to->type = RAFT_TIMEOUT_NOW;
      to->timeout_now = (struct raft_timeout_now){
          .version = from->version,
          .term = from->term,
          .last_log_index = from->index,
          .last_log_term = from->index_term,
      };
  }
}

// Returns this member's role, or NULL if its configuration does not include it.
static int* own_role(struct coney_engine* engine) {
  struct raft_configuration* members = &engine->raft.configuration;
  for (unsigned i = 0; i < members->n; ++i)
    if (members->servers[i].id == engine->raft.id) return &members->servers[i].role;
  return NULL;
}

// Whether a vote has come after this member found a leader. libraft would read the candidate's
// `in_pre_vote` from a union that now holds a pointer. Depending on that address, it would adopt
// the term that the pre-vote had only proposed.
static bool is_late_vote(const struct raft* raft, const struct coney_engine_message* message) {
  return message->kind == kEngineVoteResult && raft->state == RAFT_FOLLOWER &&
         raft->follower_state.current_leader.address != NULL;
}

int coney_engine_receive(struct coney_engine* engine, uint64_t now,
                         const struct coney_engine_message* message,
                         const struct coney_engine_entry* entries) {
  if (is_late_vote(&engine->raft, message)) {
    engine->update.flags = 0;
    return 0;
  }
  const unsigned count = message->kind == kEngineAppend ? message->entries : 0;
  struct raft_entry* made;
  if (make_entries(entries, count, &made) != 0) return RAFT_NOMEM;
  struct raft_message received;
  memset(&received, 0, sizeof received);
  fill(message, made, &received);
  struct raft_event event = {.type = RAFT_RECEIVE};
  event.receive.message = &received;
  int* const role = own_role(engine);
  if (!engine->asked_votes || !role || message->kind != kEngineVoteRequest)
    return step(engine, &event, now, made, count);
  const int known = *role;
  *role = RAFT_VOTER;
  const int error = step(engine, &event, now, NULL, 0);
  *role = known;
  return error;
}

int coney_engine_submit(struct coney_engine* engine, uint64_t now,
                        const struct coney_engine_entry* entries, unsigned count) {
  struct raft_event event = {.type = RAFT_SUBMIT};
  int error = make_entries(entries, count, &event.submit.entries);
  if (error != 0) return error;
  event.submit.n = count;
  error = step(engine, &event, now, event.submit.entries, count);
  return error == RAFT_NOTLEADER || error == RAFT_CANTCHANGE ? kEngineRefused : error;
}

int coney_engine_persisted(struct coney_engine* engine, uint64_t now, uint64_t index) {
  struct raft_event event = {.type = RAFT_PERSISTED_ENTRIES};
  event.persisted_entries.index = index;
  return step(engine, &event, now, NULL, 0);
}

int coney_engine_compacted(struct coney_engine* engine, uint64_t now,
                           const struct coney_engine_snapshot* snapshot, unsigned trailing) {
  struct raft_event event = {.type = RAFT_SNAPSHOT};
  const int error = metadata(snapshot, &event.snapshot.metadata);
  if (error != 0) return error;
  event.snapshot.trailing = trailing;
  return step(engine, &event, now, NULL, 0);
}

int coney_engine_members_committed(struct coney_engine* engine, uint64_t now,
                                   const struct coney_engine_members* members) {
  struct raft_event event = {.type = RAFT_CONFIGURATION};
  event.configuration.index = members->index;
  const int error = configuration(members, &event.configuration.conf);
  return error != 0 ? error : step(engine, &event, now, NULL, 0);
}

// Begins every election with a pre-vote. libraft would let a former candidate campaign repeatedly,
// with a new term each time, even if it cannot win.
int coney_engine_timeout(struct coney_engine* engine, uint64_t now) {
  struct raft* raft = &engine->raft;
  if (raft->state == RAFT_CANDIDATE && raft_timeout(raft) <= now) {
    raft->candidate_state.disrupt_leader = false;
    raft->candidate_state.in_pre_vote = raft->pre_vote;
  }
  return step_alone(engine, RAFT_TIMEOUT, now);
}

int coney_engine_catch_up(struct coney_engine* engine, uint64_t now, uint64_t member) {
  struct raft_event event = {.type = RAFT_CATCH_UP};
  event.catch_up.server_id = member;
  return step(engine, &event, now, NULL, 0);
}

int coney_engine_transfer(struct coney_engine* engine, uint64_t now, uint64_t member) {
  struct raft_event event = {.type = RAFT_TRANSFER};
  event.transfer.server_id = member;
  const int error = step(engine, &event, now, NULL, 0);
  return error == RAFT_NOTLEADER || error == RAFT_BADID || error == RAFT_NOTFOUND ? kEngineRefused
                                                                                  : error;
}

unsigned coney_engine_flags(const struct coney_engine* engine) {
  const unsigned flags = engine->update.flags;
  unsigned told = 0;
  if (flags & (RAFT_UPDATE_CURRENT_TERM | RAFT_UPDATE_VOTED_FOR)) told |= kEngineVote;
  if (flags & RAFT_UPDATE_ENTRIES) told |= kEngineEntries;
  if (flags & RAFT_UPDATE_SNAPSHOT) told |= kEngineSnapshot;
  if (flags & RAFT_UPDATE_STATE) told |= kEngineRole;
  if (flags & RAFT_UPDATE_COMMIT_INDEX) told |= kEngineCommit;
  return told;
}

uint64_t coney_engine_first_entry(const struct coney_engine* engine) {
  return engine->update.entries.index;
}

unsigned coney_engine_entry_count(const struct coney_engine* engine) {
  return engine->update.entries.n;
}

unsigned coney_engine_message_count(const struct coney_engine* engine) {
  return engine->update.flags & RAFT_UPDATE_MESSAGES ? engine->update.messages.n : 0;
}

struct coney_engine_message coney_engine_message_at(const struct coney_engine* engine,
                                                    unsigned at) {
  const struct raft_message* from = &engine->update.messages.batch[at];
  struct coney_engine_message to = {.peer = from->server_id};
  switch (from->type) {
    case RAFT_APPEND_ENTRIES:
      to.kind = kEngineAppend;
      to.version = from->append_entries.version;
      to.term = from->append_entries.term;
      to.index = from->append_entries.prev_log_index;
      to.index_term = from->append_entries.prev_log_term;
      to.commit = from->append_entries.leader_commit;
      to.entries = from->append_entries.n_entries;
      break;
    case RAFT_APPEND_ENTRIES_RESULT:
      to.kind = kEngineAppendResult;
      to.version = from->append_entries_result.version;
      to.term = from->append_entries_result.term;
      to.rejected = from->append_entries_result.rejected;
      to.index = from->append_entries_result.last_log_index;
      break;
    case RAFT_REQUEST_VOTE:
      to.kind = kEngineVoteRequest;
      to.version = from->request_vote.version;
      to.term = from->request_vote.term;
      to.index = from->request_vote.last_log_index;
      to.index_term = from->request_vote.last_log_term;
      to.disrupt = from->request_vote.disrupt_leader;
      to.pre_vote = from->request_vote.pre_vote;
      break;
    case RAFT_REQUEST_VOTE_RESULT:
      to.kind = kEngineVoteResult;
      to.version = from->request_vote_result.version;
      to.term = from->request_vote_result.term;
      to.granted = from->request_vote_result.vote_granted;
      to.pre_vote = from->request_vote_result.pre_vote;
      break;
    case RAFT_INSTALL_SNAPSHOT:
      to.kind = kEngineInstall;
      to.version = from->install_snapshot.version;
      to.term = from->install_snapshot.term;
      to.index = from->install_snapshot.last_index;
      to.index_term = from->install_snapshot.last_term;
      to.members_index = from->install_snapshot.conf_index;
      break;
    case RAFT_TIMEOUT_NOW:
      to.kind = kEngineElectNow;
      to.version = from->timeout_now.version;
      to.term = from->timeout_now.term;
      to.index = from->timeout_now.last_log_index;
      to.index_term = from->timeout_now.last_log_term;
      break;
  }
  return to;
}

uint64_t coney_engine_term(const struct coney_engine* engine) {
  return raft_current_term(&engine->raft);
}

uint64_t coney_engine_vote(const struct coney_engine* engine) {
  return raft_voted_for(&engine->raft);
}

uint64_t coney_engine_commit(const struct coney_engine* engine) {
  return raft_commit_index(&engine->raft);
}

uint64_t coney_engine_stored(const struct coney_engine* engine) {
  return engine->raft.last_stored;
}

uint64_t coney_engine_leader(struct coney_engine* engine) {
  raft_id id = 0;
  const char* address = NULL;
  raft_leader(&engine->raft, &id, &address);
  return id;
}

uint64_t coney_engine_next_timeout(const struct coney_engine* engine) {
  return raft_timeout(&engine->raft);
}

enum coney_engine_role coney_engine_role(struct coney_engine* engine) {
  switch (raft_state(&engine->raft)) {
    case RAFT_LEADER:
      return kEngineLeader;
    case RAFT_CANDIDATE:
      return kEngineCandidate;
    default:
      return kEngineFollower;
  }
}

uint64_t coney_engine_match(const struct coney_engine* engine, uint64_t member) {
  raft_index index = 0;
  return raft_match_index(&engine->raft, member, &index) == 0 ? index : 0;
}

static int catch_up_status(const struct coney_engine* engine, uint64_t member) {
  int status = RAFT_CATCH_UP_NONE;
  return raft_catch_up(&engine->raft, member, &status) == 0 ? status : RAFT_CATCH_UP_NONE;
}

bool coney_engine_catching_up(const struct coney_engine* engine, uint64_t member) {
  return catch_up_status(engine, member) == RAFT_CATCH_UP_RUNNING;
}

bool coney_engine_caught_up(const struct coney_engine* engine, uint64_t member) {
  return catch_up_status(engine, member) == RAFT_CATCH_UP_FINISHED;
}

bool coney_engine_transferring(const struct coney_engine* engine) {
  return raft_transferee(&engine->raft) != 0;
}
