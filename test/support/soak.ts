/** True under `bazaar test --soak`, which adds the slowest tests and checks the speed goals. */
export const isSoak = process.env.BAZAAR_SOAK === '1'

/** The `skip` option of a test that runs only in a soak. It is the only reason for skipping that CI accepts. */
export const skipUnlessSoak = isSoak ? false : 'soak only: run it with --soak'
