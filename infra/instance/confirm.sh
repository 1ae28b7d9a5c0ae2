#!/bin/bash
# shellcheck source-path=SCRIPTDIR
# Runs once CloudFormation has accepted the deployment in time. There is no rollback after that, so the order log may
# switch to a newer format.
set -euo pipefail

source "$(dirname "$0")/common.sh"

touch "$build_dir/.succeeded"
release_format_lock
