"""Prints the JSON body that signals a CloudFormation wait condition.

Usage: OUTCOME=SUCCESS|FAILURE REASON=TEXT format_signal.py
"""
import json
import os
from pathlib import Path

boot_id = Path("/proc/sys/kernel/random/boot_id").read_text().strip()

# The reason is the tail of a log, so it may start in the middle of a character. Drop such bytes.
reason = os.environ["REASON"].encode("utf-8", "ignore").decode()

signal = {"Status": os.environ["OUTCOME"], "Reason": reason, "UniqueId": boot_id, "Data": ""}
print(json.dumps(signal), end="")
