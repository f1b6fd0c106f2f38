#pragma once
// The activities of MQTT clients, each of which checks one of MQTT's promises, and their shared
// steps. Every activity has client ids and topics of its own.

#include "tests/client/mqtt.h"
#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

namespace mqtt = coney::client::mqtt;

// Guarantee 7: in a mixed run, a client of every running node connects, subscribes and gets its
// message.
void probe_mqtt(World& world);
// Every probe's messages also go to this client, which is promised nothing.
std::unique_ptr<Connection> watch_probes(World& world, Node& node);

// The rows of mqtt_activities().
void keep_session(World& world, Dice& dice);
void share_subscription(World& world, Dice& dice);
void send_exactly_once(World& world, Dice& dice);
void disturb_handshakes(World& world, Dice& dice);
void take_over_client_id(World& world, Dice& dice);
void race_for_client_ids(World& world, Dice& dice);
void exceed_limits(World& world, Dice& dice);
void leave_wills(World& world, Dice& dice);
void lose_node_of_will(World& world, Dice& dice);
void cut_off_bystander(World& world, Dice& dice);
void retain_messages(World& world, Dice& dice);
void hold_up_retainer(World& world, Dice& dice);
void race_retained_messages(World& world, Dice& dice);
void cut_off_retainer(World& world, Dice& dice);
void stay_with_short_expiry(World& world, Dice& dice);
void stay_away(World& world, Dice& dice);
void fetch_many_retained(World& world, Dice& dice);

// A new client of either version, whose session ends with its connection. Its queues have to be
// gone in the end.
mqtt::Connect passing_client(World& world, Dice& dice, std::string_view kind);
// A new client whose session outlasts the run, unless end_session() ends it.
mqtt::Connect lasting_client(Dice& dice, std::string_view kind);
// REQUIRES: all is calm.
void end_session(World& world, Dice& dice, mqtt::Connect connect);
// What the ledger has to know of the QoS 1 queue of a persistent session.
Queue session_queue(const World& world, const mqtt::Connect& connect);
// Guarantee 4: a session that the broker has acknowledged is present at every later connection.
// A session ends with its queue, so the caller has to excuse the loss of that.
void check_session_is_present(const mqtt::Connect& connect, const Node& node, bool is_present);

// Waits until no node can drop a message for lack of a binding that was asked for at `began`, and
// has been answered.
void await_bindings(const World& world, Time began);
void await_end_of_run(const World& world);

}  // namespace coney::sim::cluster
