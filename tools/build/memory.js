/** Decides how much memory the build may trade for speed. */

const minAmpleMemoryBytes = 3 * 2 ** 30

/** @param {number} memoryBytes */
export function hasAmpleMemory(memoryBytes) {
  return memoryBytes >= minAmpleMemoryBytes
}

/**
 * Sets the variables that tune esbuild's garbage collector, unless `env` has them already.
 *
 * @param {NodeJS.ProcessEnv} env
 * @param {number} memoryBytes
 */
export function tuneGarbageCollector(env, memoryBytes) {
  if (hasAmpleMemory(memoryBytes)) {
    // Collecting less often saves about half of the CPU time. The limit leaves most of the memory to a running shop.
    env.GOGC ??= '400'
    env.GOMEMLIMIT ??= `${Math.floor(memoryBytes / 4 / 2 ** 20)}MiB`
  } else {
    // Without this soft limit, a build beside a running shop takes more memory than a t2.micro has.
    env.GOMEMLIMIT ??= '256MiB'
  }
}
