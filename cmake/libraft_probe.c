// Checks that libraft and engine.c together free each block exactly once, for each event that hands
// entries over. It exits with 0, or prints the fault.
#include <raft.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/replication/engine.h"

enum { kMostBlocks = 1024, kCommand = 1, kChange = 3 };

// No block is ever returned to the system, so an address identifies one allocation.
static struct Block {
  void* address;
  size_t size;
  bool is_freed;
} blocks[kMostBlocks];
static unsigned block_count;

static void require(bool condition, const char* fault) {
  if (condition) return;
  fputs(fault, stdout);
  exit(1);
}

static struct Block* live_block(void* address) {
  unsigned at = 0;
  while (at < block_count && blocks[at].address != address) ++at;
  require(at < block_count && !blocks[at].is_freed, "a block is freed twice");
  return &blocks[at];
}

static void* allocate(void* data, size_t size) {
  require(block_count < kMostBlocks, "too many blocks are allocated");
  blocks[block_count] = (struct Block){.address = calloc(1, size + 1), .size = size};
  return blocks[block_count++].address;
}

static void release(void* data, void* address) {
  if (address) live_block(address)->is_freed = true;
}

static void* allocate_array(void* data, size_t count, size_t size) {
  return allocate(data, count * size);
}

static void* reallocate(void* data, void* address, size_t size) {
  void* moved = allocate(data, size);
  if (!address) return moved;
  const size_t before = live_block(address)->size;
  memcpy(moved, address, before < size ? before : size);
  release(data, address);
  return moved;
}

static const struct coney_engine_entry kCommands[] = {{.term = 1, .kind = kCommand},
                                                      {.term = 1, .kind = kCommand}};

// Starts member 1 of a group. A group of one member has its leader at once.
static struct coney_engine* started(unsigned member_count) {
  static const struct coney_engine_member kMembers[] = {{1, true}, {2, true}};
  const struct coney_engine_options options = {
      .heartbeat = 100, .election = 1000, .install = 1000, .in_flight = 16};
  const struct coney_engine_entry first = {
      .term = 1, .kind = kChange, .members = {kMembers, member_count, 1}};
  struct coney_engine* engine = coney_engine_new(1, &options);
  require(coney_engine_start(engine, 0, 1, 0, NULL, &first, 1) == 0, "a group does not start");
  return engine;
}

static void append(struct coney_engine* engine, uint64_t after) {
  const struct coney_engine_message message = {
      .kind = kEngineAppend, .peer = 2, .term = 1, .index = after, .index_term = 1, .entries = 2};
  require(coney_engine_receive(engine, 0, &message, kCommands) == 0, "an append fails");
}

int main(void) {
  struct raft_heap heap = {
      .malloc = allocate, .free = release, .calloc = allocate_array, .realloc = reallocate};
  raft_heap_set(&heap);

  struct coney_engine* leader = started(1);
  require(coney_engine_submit(leader, 0, kCommands, 2) == 0, "a leader refuses entries");
  coney_engine_free(leader);

  struct coney_engine* follower = started(2);
  require(coney_engine_submit(follower, 0, kCommands, 2) == kEngineRefused, "a follower leads");
  append(follower, 1);  // These entries are new.
  append(follower, 1);  // The follower has them already.
  append(follower, 9);  // They would leave a gap.
  coney_engine_free(follower);

  for (unsigned at = 0; at < block_count; ++at) require(blocks[at].is_freed, "a block leaks");
  return 0;
}
