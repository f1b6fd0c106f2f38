// What the API answers, as far as pages show it. Fields that statistics bring may be missing.

export interface Rate {
  rate: number;
  samples?: { sample: number; timestamp: number }[];
}

export type Stats = { [counter: string]: number | Rate | undefined };

export interface Overview {
  product_name?: string;
  product_version?: string;
  rabbitmq_version?: string;
  erlang_full_version?: string; // ours: of the server itself
  cluster_name?: string;
  node?: string;
  message_stats?: Stats;
  churn_rates?: Stats;
  queue_totals?: Stats;
  object_totals?: Record<string, number>;
  listeners?: Listener[];
  exchange_types?: { name: string; description?: string; enabled?: boolean; internal_purpose?: string }[];
}

export interface Listener {
  node: string;
  protocol: string;
  ip_address: string;
  port: number;
  tls?: boolean;
  certificate_expires_at?: number; // milliseconds
}

// Of a queue or an exchange.
export interface Place {
  name: string;
  vhost: string;
}

export interface ChannelDetails {
  name?: string;
  connection_name?: string;
  number?: number;
  peer_host?: string;
  peer_port?: number;
  user?: string;
  user_provided_name?: string;
  container_id?: string; // Of AMQP 1.0.
}

// What blocks publishers now. Bytes.
export interface Alarm {
  name: 'memory' | 'disk';
  node: string;
  used?: number;
  free?: number;
  limit: number;
}

export interface MessageGroup {
  key: string | null;
  messages: number;
  in_flight: number;
  blocked_ms: number | null;
  awaits_retry: boolean;
  holder: { consumer_tag: string; connection_name: string } | null;
}

export interface Delivery {
  holds_back: boolean;
  index_full: boolean;
  group_count: number;
  groups: MessageGroup[];
  next_due_at: number | null;
  due: { until: number | null; messages: number }[];
}

export interface Queue {
  delivery?: Delivery;
  messages_delayed?: number;
  internal?: boolean;
  name: string;
  vhost: string;
  type?: string;
  durable: boolean;
  auto_delete: boolean;
  exclusive: boolean;
  arguments: Record<string, unknown>;
  effective_policy_definition?: Record<string, unknown> | unknown[];
  policy?: string | null;
  operator_policy?: string | null;
  node?: string;
  members?: string[];
  online?: string[];
  slave_nodes?: string[];
  state?: string;
  messages?: number;
  messages_ready?: number;
  messages_unacknowledged?: number;
  messages_details?: Rate;
  messages_ready_details?: Rate;
  messages_unacknowledged_details?: Rate;
  message_bytes?: number;
  message_bytes_ready?: number;
  message_bytes_unacknowledged?: number;
  message_bytes_persistent?: number;
  message_bytes_ram?: number;
  messages_ram?: number;
  messages_persistent?: number;
  memory?: number;
  consumers?: number;
  link_consumers?: number;
  link_consumers_without_credit?: number;
  consumer_capacity?: number;
  consumer_details?: Consumer[];
  head_message_timestamp?: number | null;
  idle_since?: string;
  single_active_consumer_tag?: unknown;
  owner_pid_details?: { name: string } | unknown;
  message_stats?: Stats;
  incoming?: { exchange: Place; stats: Stats }[];
  deliveries?: { channel_details: ChannelDetails; stats: Stats }[];
  paused?: boolean;
  oldest_ready_age_ms?: number; // absent: nobody knows
  oldest_ready_age_ms_details?: Pick<Rate, 'samples'>;
  dead_letters?: Record<string, number>; // by reason
  dead_letters_details?: Record<string, Rate>;
  // Of a stream:
  first_offset?: number;
  next_offset?: number;
  first_timestamp?: number;
  segments?: number;
  readers?: Record<string, number>;
}

// The broker keeps it for an exchange; it has no consumers.
export const isOfExchange = (queue: { name: string }): boolean => /^amq\.(delayed|deduplicated|history)\./.test(queue.name);

export interface Shovel {
  name: string;
  vhost?: string; // a static one has none
  node: string;
  state: string;
  blocked_status?: string;
  reason?: string;
  src_uri?: string;
  src_queue?: string;
  src_exchange?: string;
  src_protocol?: string;
  src_address?: string;
  dest_uri?: string;
  dest_queue?: string;
  dest_exchange?: string;
  dest_protocol?: string;
  dest_address?: string;
  forwarded?: number;
  pending?: number;
  src_messages?: number; // ready at the source; only shovels of a move have it
}

export interface FederationLink {
  id: string;
  vhost: string;
  node: string;
  type: string;
  exchange?: string;
  queue?: string;
  upstream: string;
  uri: string;
  status: string;
  error?: string;
  forwarded: number;
}

export interface Exchange {
  name: string;
  messages_delayed?: number;
  vhost: string;
  type: string;
  durable: boolean;
  auto_delete: boolean;
  internal: boolean;
  arguments: Record<string, unknown>;
  policy?: string | null;
  message_stats?: Stats;
  incoming?: { channel_details: ChannelDetails; stats: Stats }[];
  outgoing?: { queue?: Place; exchange?: Place; stats: Stats }[];
}

export interface Binding {
  source: string;
  vhost: string;
  destination: string;
  destination_type: 'queue' | 'exchange';
  routing_key: string;
  arguments: Record<string, unknown>;
  properties_key: string;
}

export interface Connection {
  name: string;
  user_provided_name?: string;
  vhost?: string;
  user?: string;
  state?: string;
  protocol?: string;
  ssl?: boolean;
  ssl_protocol?: string | null;
  ssl_cipher?: string | null;
  channels?: number;
  container_id?: string; // Of AMQP 1.0.
  session_id?: string; // Of STOMP.
  messages_unacknowledged?: number; // Of MQTT.
  publishers?: number; // Of the stream protocol, as is the next one.
  subscriptions?: number;
  peer_host?: string;
  peer_port?: number;
  host?: string;
  port?: number;
  connected_at?: number;
  auth_mechanism?: string;
  frame_max?: number;
  channel_max?: number;
  timeout?: number;
  node?: string;
  recv_oct?: number;
  send_oct?: number;
  recv_oct_details?: Rate;
  send_oct_details?: Rate;
  client_properties?: Record<string, unknown>;
}

export interface Channel {
  name: string;
  number: number;
  vhost?: string;
  user?: string;
  state?: string;
  idle_since?: string;
  node?: string;
  confirm?: boolean;
  transactional?: boolean;
  consumer_count?: number;
  messages_unacknowledged?: number;
  messages_unconfirmed?: number;
  messages_uncommitted?: number;
  acks_uncommitted?: number;
  prefetch_count?: number;
  global_prefetch_count?: number;
  connection_details?: { name: string; peer_host?: string; peer_port?: number; user_provided_name?: string; container_id?: string };
  consumer_details?: Consumer[];
  message_stats?: Stats;
  publishes?: { exchange: Place; stats: Stats }[];
  deliveries?: { queue: Place; stats: Stats }[];
}

export interface Consumer {
  consumer_tag: string;
  queue: { name: string; vhost: string };
  channel_details?: ChannelDetails;
  ack_required: boolean;
  exclusive: boolean;
  active?: boolean;
  activity_status?: string;
  prefetch_count: number;
  consumer_timeout?: number;
  arguments: Record<string, unknown>;
  // These two are of a link of AMQP 1.0.
  link_credit?: number;
  session_window_closed?: boolean;
}

// A subscription of the stream protocol has credit for chunks, and acknowledges nothing.
export const isSubscription = (consumer: Consumer): boolean => !consumer.channel_details?.name && consumer.consumer_tag.startsWith('stream.subid-');

export interface Link {
  handle: number;
  link_name: string;
  delivery_count: number;
  credit: number;
}

export interface IncomingLink extends Link {
  target_address: string | null;
  snd_settle_mode: string;
  unconfirmed_messages: number;
}

export interface OutgoingLink extends Link {
  source_address: string | null;
  queue_name: string;
  send_settled: boolean;
  filter: { name: string; value: unknown }[];
  consumer_timeout: boolean;
}

// A session of AMQP 1.0. Incoming and outgoing are seen from the broker.
export interface Session {
  channel_number: number;
  channel_name: string;
  incoming_window: number;
  remote_incoming_window: number;
  outgoing_unsettled_deliveries: number;
  incoming_links: IncomingLink[];
  outgoing_links: OutgoingLink[];
}

export interface Node {
  name: string;
  type?: string;
  running?: boolean;
  uptime?: number;
  os_pid?: string;
  processors?: number;
  mem_used?: number;
  mem_limit?: number;
  mem_alarm?: boolean;
  disk_free?: number;
  disk_free_limit?: number;
  disk_free_alarm?: boolean;
  fd_used?: number;
  fd_total?: number;
  sockets_used?: number;
  sockets_total?: number;
  db_dir?: string;
  log_files?: string[];
  config_files?: string[];
  being_drained?: boolean;
  applications?: { name: string; version?: string; description?: string }[];
  auth_mechanisms?: { name: string; description?: string; enabled?: boolean }[];
  [field: string]: unknown;
}

// The first of so many.
export interface AffectedQueues {
  count: number;
  first: { vhost: string; name: string; type: string }[];
}

export interface Vhost {
  name: string;
  description?: string;
  tags?: string[];
  default_queue_type?: string;
  tracing?: boolean;
  protected_from_deletion?: boolean;
  messages?: number;
  messages_ready?: number;
  messages_unacknowledged?: number;
  message_stats?: Stats;
  recv_oct_details?: Rate;
  send_oct_details?: Rate;
  cluster_state?: Record<string, string>;
}

export interface UserRecord {
  name: string;
  tags: string[];
  limits?: Record<string, number> | unknown[];
  password_hash?: string;
  hashing_algorithm?: string;
}

export interface UserPermission {
  user: string;
  vhost: string;
  configure: string;
  write: string;
  read: string;
}

export interface TopicPermission {
  user: string;
  vhost: string;
  exchange: string;
  write: string;
  read: string;
}

export interface Policy {
  vhost: string;
  name: string;
  pattern: string;
  'apply-to': string;
  definition: Record<string, unknown>;
  priority: number;
}

export interface Parameter {
  vhost: string;
  component: string;
  name: string;
  value: unknown;
}

export interface GotMessage {
  payload: string;
  payload_bytes: number;
  payload_encoding: 'string' | 'base64';
  redelivered: boolean;
  exchange: string;
  routing_key: string;
  message_count: number;
  properties: Record<string, unknown>;
  amqp10?: Amqp10Fields; // Only a message that was published with AMQP 1.0 has this.
  exact_headers?: ExactHeader[];
  unpacked?: UnpackedBody;
}

export interface ExactHeader {
  name: string;
  type: string;
  text: string;
}

export interface UnpackedBody {
  compression: string;
  payload: string;
  payload_encoding: 'string' | 'base64';
  payload_truncated: boolean;
  damaged: boolean;
}

export interface Amqp10Fields {
  to?: string;
  subject?: string;
  reply_to_group_id?: string;
  group_sequence?: number;
  absolute_expiry_time?: number; // In milliseconds since 1970.
  value?: string; // The body, if it is a string value. The payload has it with its encoding.
  value_truncated?: boolean;
}

// A message that stays where it is: what the explorer of a queue shows.
export interface BrowsedMessage extends Omit<GotMessage, 'message_count' | 'properties'> {
  cursor: string;
  position: number;
  lane: number;
  state: 'ready' | 'unacked' | 'delayed' | 'dead';
  delivery_count: number;
  age: number | null; // seconds
  on_disk: boolean;
  payload_truncated: boolean;
  consumer?: { consumer_tag: string; channel: string; connection: string };
  properties: Record<string, unknown> | unknown[];
}

export interface Browsed {
  messages: BrowsedMessage[];
  next: string | null;
  scanned: number;
  scan_limited: boolean;
  unreadable: number;
}

export interface UnackedMessage {
  queue: string;
  vhost: string;
  cursor: string;
  position: number;
  delivery_tag: number;
  consumer_tag: string | null;
  channel: string;
  connection: string;
  user_provided_name?: string;
  user: string;
  age: number;
  in_transaction: boolean;
  timeout: number | null; // milliseconds; null: it may be held for ever
}

// The rate of a counter: rateOf(queue.message_stats, 'publish').
export function rateOf(stats: Stats | undefined, counter: string): number | undefined {
  const details = stats?.[`${counter}_details`];
  return typeof details === 'object' ? details.rate : undefined;
}

export function numberOf(stats: Stats | undefined, counter: string): number | undefined {
  const value = stats?.[counter];
  return typeof value === 'number' ? value : undefined;
}

// Of the queue's arguments, or of its policies.
export function settingOf(queue: Queue, name: string): unknown {
  const policy = Array.isArray(queue.effective_policy_definition) ? undefined : queue.effective_policy_definition;
  return queue.arguments[`x-${name}`] ?? policy?.[name];
}

// Nobody can count the messages and consumers of a queue that is down or has no majority.
export const isUncounted = (queue: Queue): boolean => queue.state === 'down' || queue.state === 'minority';

// One login backend on one node.
export interface LoginBackend {
  name: string;
  node: string;
  allowed: number;
  denied: number;
  failed: number;
  cache_hits: number;
  average_ms: number;
  failing_since?: number;
  failed_at?: number;
  last_error?: string;
}
