"""MQTT over raw sockets, against brokers that this program starts; prints TAP."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2]))

from conformance.cluster import Cluster
from conformance.modules import parser_of_modules, run_modules
from conformance.mqtt.stage import Place

# These share one broker and wait for no timer.
QUICK = ["connecting", "routing", "delivery", "sessions", "races", "retained", "wills", "sharing", "with_amqp",
         "rights", "bad_input"]
SLOW = ["timers", "settings", "habits", "logins", "operating", "restarts"]

parser = parser_of_modules(__doc__)
parser.add_argument("--cluster", action="store_true",
                    help="each connection goes to a random one of three nodes; by default the quick modules and timers")
chosen = parser.parse_args()
if chosen.cluster:
    Place.share("mqtt.durable_queue_type = quorum", kind=Cluster)
usual = QUICK * (chosen.quick or chosen.cluster) + ["timers"] * chosen.cluster + SLOW * chosen.slow
sys.exit(run_modules("mqtt", chosen.modules or usual))
