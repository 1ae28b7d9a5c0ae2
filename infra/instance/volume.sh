# shellcheck shell=bash
# Finds, formats, and mounts the data volume.

readonly volume_label=bazaar-data
readonly attach_timeout=300
# How much of a disk must be blank before it is formatted. Damaged ext4 still has backup superblocks in this range.
readonly blank_check_bytes=$((256 * 1024 * 1024))

# Mounts the volume before the build if this instance has used it before. A new volume is mounted only after the build,
# because CloudFormation couldn't delete a mounted volume if the build timed out.
known_volume() {
  if grep -q "$volume_label" /etc/fstab; then
    volume
  fi
}

# Mounts the data volume and gives it to the user that runs the shop.
volume() {
  if ! mountpoint -q "$data_dir"; then
    local device='' waited status
    # AWS attaches the volume only after the instance has started.
    for ((waited = 0; waited < attach_timeout; waited++)); do
      status=0
      device=$(find_data_device) || status=$?
      ((status != 2)) || return 1
      ((status != 0)) || break
      sleep 1
    done
    if [[ -z $device ]]; then
      echo "found no blank disk and no disk labeled $volume_label within $attach_timeout s"
      return 1
    fi

    mkdir -p "$data_dir"
    mount -o noatime "$device" "$data_dir"
    grep -q "$volume_label" /etc/fstab || register_volume
  fi
  grow_file_system

  id bazaar &>/dev/null || useradd --system --no-create-home --home-dir "$data_dir" --shell /usr/sbin/nologin bazaar
  # The user may have had a different uid on an earlier instance.
  chown -R bazaar:bazaar "$data_dir"
  chmod 700 "$data_dir"
}

# Runs once per instance. A volume that already has a shop may be a snapshot whose original still runs, so it is marked
# as a copy. The shop can't always tell by itself, because a snapshot from 1.12 has no machine ID.
register_volume() {
  if [[ -d $data_dir/order-1 ]]; then
    echo '"unconfirmed"' | install -m 600 /dev/stdin "$data_dir/machine-id.json"
    sync "$data_dir/machine-id.json" "$data_dir"
  fi

  # On the next boot, the system mounts the volume itself, so the shop starts before the installer runs.
  echo "LABEL=$volume_label $data_dir ext4 noatime,nofail 0 2" >>/etc/fstab
  # If a power failure lost that line, the volume would be marked again.
  sync /etc/fstab
}

# Prints the data volume's device: the disk with our label, or a blank disk, which is then formatted and labeled.
# Returns 1 if there is no such disk yet, and 2 if a disk has unknown contents, which a person must look at.
find_data_device() {
  local device found_label status
  for device in /dev/xvdf /dev/sdf /dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_vol*; do
    # The data volume has no partitions, but the root disk does.
    [[ -b $device && $device != *-part* ]] || continue
    status=0
    found_label=$(blkid --probe --match-tag LABEL --output value "$device") || status=$?
    if [[ -z $found_label ]] && ((status == 2)); then
      # blkid also returns 2 for a damaged file system and for an unreadable disk.
      if ! python3 "$installer_dir/is_blank_disk.py" "$device" "$blank_check_bytes"; then
        echo "$device is neither blank nor a readable file system, so it was not formatted." >&2
        echo "If it holds your orders, e2fsck -fy $device may repair it, on this instance or another one." >&2
        return 2
      fi
      mkfs.ext4 -q -L "$volume_label" "$device" || return 2
      found_label=$volume_label
    fi
    [[ $found_label == "$volume_label" ]] && echo "$device" && return
  done
  return 1
}

# Grows the file system if someone has enlarged the volume. If that fails, the shop keeps running with the old size.
grow_file_system() {
  local output
  output=$(resize2fs "$(findmnt --noheadings --output SOURCE "$data_dir")" 2>&1) ||
    echo "couldn't resize the file system: $output"
}

# Unmounts the volume after a failed first deployment, because CloudFormation then deletes it.
release_volume() {
  if has_succeeded; then
    return 0
  fi
  # The units may not exist yet. An error about that would end up in CloudFormation's reason.
  systemctl stop 'bazaar-*' bazaar.target 2>/dev/null || true
  if mountpoint -q "$data_dir"; then
    umount "$data_dir" || true
  fi
}
