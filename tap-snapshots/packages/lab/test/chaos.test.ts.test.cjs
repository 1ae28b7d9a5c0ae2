/* IMPORTANT
 * This snapshot file is auto-generated, but designed for humans.
 * It should be checked into source control and tracked carefully.
 * Re-generate by setting TAP_SNAPSHOT=1 and running tests.
 * Make sure to inspect the output below.  Do not ignore changes!
 */
'use strict'
exports[`packages/lab/test/chaos.test.ts > TAP > any failed check fails the run and is reported > must match snapshot 1`] = `
Bazaar chaos · 5 clients · 30 s · 2 faults · seed 7

Client wait times (ms)

fault  target  count  order stall p50   p99   max  slowest lookup p50   max
───────────────────────────────────────────────────────────────────────────
kill   leader      1             61.4  61.4  61.4                1.50  1.50
pause  leader      1              212   212   212                   –     –
all                2             61.4   212   212                1.50  1.50

Time to the next acknowledged order after 1 leader kill: p50 58.2, p99 58.2, max 58.2 ms

check            result
────────────────────────────────────────────────────────────────────────────
requests         1,196 completed, 1 failed                            FAILED
  retried        3, while the frontend was down or the disk was full  ok
orders           2 acknowledged: 1 lost, 0 wrong, 0 duplicated        FAILED
stock            11 units shown, 12 in the log, wrong for 1 product   FAILED
replicas         3 logs, differ                                       FAILED
linearizable     0 orders, changes, and order queries                 FAILED
monotonic reads  0 lookups                                            ok

lookup of Tux: BazaarError: no quorum after 10001 ms
lost: order 3, key c
order-1: abababababababababababababababababababababababababababababababab
order-2: cdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcdcd
order-3: abababababababababababababababababababababababababababababababab
Tux: order 3 was never there

Can the clients notice the failures? Yes: 1 of 1,200 requests failed. 3 requests had to be retried while the frontend was down or the disk was full.
Do all the order service replicas end up with the same database file? No: the 3 files have 2 different SHA-256 hashes.

to reproduce, rerun with --seed 7
FAILED
`

exports[`packages/lab/test/chaos.test.ts > TAP > the report of a successful run passes and matches its snapshot > must match snapshot 1`] = `
Bazaar chaos · 5 clients · 30 s · 2 faults · seed 7

Client wait times (ms)

fault  target  count  order stall p50   p99   max  slowest lookup p50   max
───────────────────────────────────────────────────────────────────────────
kill   leader      1             61.4  61.4  61.4                1.50  1.50
pause  leader      1              212   212   212                   –     –
all                2             61.4   212   212                1.50  1.50

Time to the next acknowledged order after 1 leader kill: p50 58.2, p99 58.2, max 58.2 ms

check            result
────────────────────────────────────────────────────────────────────────
requests         1,197 completed, 0 failed                            ok
  retried        3, while the frontend was down or the disk was full  ok
orders           2 acknowledged: 0 lost, 0 wrong, 0 duplicated        ok
stock            12 units shown, 12 in the log                        ok
replicas         3 logs, sha256 abababababababab…                     ok
linearizable     0 orders, changes, and order queries                 ok
monotonic reads  0 lookups                                            ok

Can the clients notice the failures? No: none of 1,200 requests failed; the longest wait for an order was 212 ms. 3 requests had to be retried while the frontend was down or the disk was full.
Do all the order service replicas end up with the same database file? Yes: all 3 files have the same SHA-256.

all checks passed
`
