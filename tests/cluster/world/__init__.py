"""What the tests look at and with: the Redis systems in the cluster, the people who look, and the program they use."""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "support"))
