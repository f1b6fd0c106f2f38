// What the API answers about streams and the clients of the stream protocol. Times are milliseconds since 1970.

export interface StreamConnectionDetails {
  name: string;
  node: string;
  user: string;
  peer_host: string;
  peer_port: number;
  user_provided_name?: string;
}

// A row of /api/stream/publishers[/VHOST[/STREAM]] and of /api/stream/connections/VHOST/NAME/publishers.
export interface StreamPublisher {
  queue: { name: string; vhost: string };
  connection_details: StreamConnectionDetails;
  publisher_id: number;
  reference: string; // It is empty without deduplication.
  published: number;
  confirmed: number;
  errored: number;
}

// A row of /api/stream/consumers[/VHOST] and of /api/stream/connections/VHOST/NAME/consumers.
export interface StreamConsumer {
  queue: { name: string; vhost: string };
  connection_details: StreamConnectionDetails;
  subscription_id: number;
  properties: Record<string, string>;
  credits: number;
  consumed: number;
  offset: number; // The first offset of the last delivered chunk.
  next_offset: number; // The first offset that has not been delivered.
  offset_lag: number; // The messages from next_offset on. It is 0 for a consumer that waits in its group.
  active: boolean;
  activity_status: 'up' | 'single_active' | 'waiting';
}

export interface StreamGroupMember {
  state: 'active' | 'waiting' | 'silent'; // A silent member has not answered a hand-over, and is passed over.
  node: string;
  // These are missing if the caller may not see the connection.
  subscription_id?: number;
  connection_details?: StreamConnectionDetails;
}

export interface StreamGroup {
  name: string;
  partition_index: number; // -1 outside a super stream.
  members: StreamGroupMember[]; // In the order of joining.
}

// The age of the oldest unread message. It is 0 if nothing is unread, and null if it was not found in time.
type LagInTime = number | null;

export interface StoredOffset {
  name: string;
  offset: number; // The last message that the consumer has processed.
  lag: number; // The later messages that the stream holds.
  lag_ms: LagInTime;
  lost: number; // The later messages that retention has deleted.
}

// GET /api/coney/streams/VHOST/NAME?name=PART&page=1&page_size=100 needs the permission to read the stream. The query
// chooses among `offsets` and `writers`; page_size is at most 100. It answers 503 while the stream has no leader.
export interface StreamDetails {
  name: string;
  vhost: string;
  first_offset: number; // The stream holds the offsets from first_offset to next_offset - 1.
  next_offset: number;
  first_timestamp: number | null; // The arrival of the oldest message.
  last_timestamp: number | null;
  publishers: StreamPublisher[];
  consumers: (StreamConsumer & { lag_ms: LagInTime })[];
  groups: StreamGroup[];
  offsets: StoredOffset[]; // The largest lag comes first.
  offset_count: number; // Of all pages, as is writer_count.
  writers: { name: string; publishing_id: number }[]; // By name.
  writer_count: number;
}

// PUT /api/coney/streams/VHOST/NAME/offsets/REFERENCE needs the permissions to read and to write the stream, and so
// does DELETE, which forgets the offset and answers 204 or 404. `offset` is stored as it is. The other forms store the
// offset before the chosen message, so that a consumer resumes with that message; before offset 0 they store 0.
export type OffsetChange = { to: 'first' | 'last' | 'next' } | { offset: number } | { timestamp: number };

export interface OffsetChanged {
  offset: number;
  previous_offset: number | null;
}
