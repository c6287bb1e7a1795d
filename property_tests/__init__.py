"""The tests and benchmarks that are written in Python. `build/python SCRIPT` runs one of them (README.md)."""
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent  # of the checkout
