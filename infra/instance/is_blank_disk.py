"""Exits with status 0 if the start of a disk looks like a new EBS volume.

A new volume reads as zeros or, if it is encrypted, as pseudorandom bytes. Anything else may be somebody's data.

Usage: is_blank_disk.py DEVICE BYTES_TO_CHECK
"""
import sys
import zlib

BLOCK_BYTES = 64 * 1024


def is_blank_block(block):
    is_zeros = not block.strip(b"\0")
    # Random bytes can't be compressed, but file system structures can.
    return is_zeros or len(zlib.compress(block, 1)) >= len(block)


def is_blank_disk(device, bytes_to_check):
    with open(device, "rb") as disk:
        for offset in range(0, bytes_to_check, BLOCK_BYTES):
            block = disk.read(BLOCK_BYTES)
            if not block:
                # A small disk may end early, but a disk without any bytes is unusable.
                return offset > 0
            if not is_blank_block(block):
                return False
    return True


def main():
    device, bytes_to_check = sys.argv[1:]
    try:
        sys.exit(0 if is_blank_disk(device, int(bytes_to_check)) else 1)
    except OSError as error:
        sys.exit(f"error reading {device}: {error.strerror}")


main()
