# Gives git the private repository's key until the calling subshell ends. The key is only in memory, and never appears
# in a process's arguments or in the logs.
use_repository_key() {
  local key
  key=$(retry python3 -c "$get_parameter_program" "$REPOSITORY_KEY" "$METADATA_URL" "$SSM_URL")
  if [[ $REPOSITORY == http* ]]; then
    # The parameter may have the form USER:TOKEN.
    [[ $key == *:* ]] || key=x-access-token:$key
    key=username=${key%%:*}$'\n'password=${key#*:}
  fi

  trap 'rm -f /run/bazaar-repository-key' EXIT
  (umask 077 && printf '%s\n' "$key" >/run/bazaar-repository-key)
  export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=credential.helper GIT_CONFIG_VALUE_0='!cat /run/bazaar-repository-key #'
  # The host key isn't checked, because git accepts only files that match the commit id.
  export GIT_SSH_COMMAND='ssh -i /run/bazaar-repository-key -o IdentitiesOnly=yes -o BatchMode=yes'
  GIT_SSH_COMMAND+=' -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR'
}
