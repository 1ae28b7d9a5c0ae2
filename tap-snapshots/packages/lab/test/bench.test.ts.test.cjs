/* IMPORTANT
 * This snapshot file is auto-generated, but designed for humans.
 * It should be checked into source control and tracked carefully.
 * Re-generate by setting TAP_SNAPSHOT=1 and running tests.
 * Make sure to inspect the output below.  Do not ignore changes!
 */
'use strict'
exports[`packages/lab/test/bench.test.ts > TAP > a disabled cache holds nothing, and the report shows the observed hits > must match snapshot 1`] = `
Cache contents over time: at most 0 of 3 products
● hit   ○ miss (now cached)   × order   ─ cached   (blank) not cached

Tux           ○○   ○○   ○  ○    ○  ○     ○○ ○×
Whale     ○○○    ○×       ○  ○×○ ○×  ○×○   ○
Elephant     ○  ○    ○○× ○  ○       ○   ○

0 of 30 lookups were hits; 30 of 30 match an LRU cache of this size

all checks passed
`

exports[`packages/lab/test/bench.test.ts > TAP > an LRU cache of the right size always matches the model, and the diagram shows its contents > must match snapshot 1`] = `
Cache contents over time: at most 2 of 3 products
● hit   ○ miss (now cached)   × order   ─ cached   (blank) not cached

Tux           ○●─  ○●───●─ ○─   ○──●─    ○●─●×
Whale     ●●●─   ○×──     ○─ ○×●─●×─ ○×●─  ○──
Elephant  ───●──●──  ○●×─●─ ○───    ○───●──

17 of 30 lookups were hits; 30 of 30 match an LRU cache of this size

all checks passed
`

exports[`packages/lab/test/bench.test.ts > TAP > the benchmark report matches its snapshot > must match snapshot 1`] = `
Bazaar bench · 5 clients · 12 products · seed 1
2 × Test CPU, 4 GiB, Linux, Node.js 24
network round trip 0.090 ms (p50 of 3 connections); 40,000 warm-up iterations not counted

Lookups only (ms)

  p  cache      n  average  ± 95%    p50   p99   max
────────────────────────────────────────────────────
  0  on     1,000    0.310  0.010  0.310  1.24  6.20
  0  off    1,000    0.620  0.010  0.620  2.48  12.4
0.8  on     1,000    0.420  0.010  0.420  1.68  8.40
0.8  off    1,000    0.750  0.010  0.750  3.00  15.0

Orders only (ms)

  p  cache      n  average  ± 95%   p50   p99   max
───────────────────────────────────────────────────
  0  on         0        –      –     –     –     –
  0  off        0        –      –     –     –     –
0.8  on     1,000     1.50  0.010  1.50  6.00  30.0
0.8  off    1,000     1.52  0.010  1.52  6.08  30.4

Throughput, cache hits, and failures

  p  cache  requests/s  hits  rejected  sold out  errors
────────────────────────────────────────────────────────
  0  on          3,600   83%         0         0       0
  0  off         3,600    0%         0         0       0
0.8  on          3,600   83%         0         0       0
0.8  off         3,600    0%         0         0       0

Time saved by the cache, with 95% confidence for five rows together

  p  saved
────────────────────────────────────
  0  50% ± 2%
0.8  18% ± 20% (no clear difference)

verified: 21,656 orders read back (20,056 from the warm-up), 0 differ
stock: 23,998,400 units, as expected

Average time of a lookup and, with probability p, an order (ms)

  p  cache      n  average  ± 95%    p50   p99   max  original
──────────────────────────────────────────────────────────────
  0  on     1,000    0.310  0.010  0.310  1.24  6.20     45.98
  0  off    1,000    0.620  0.010  0.620  2.48  12.4     45.98
0.8  on     1,000     1.62  0.010   1.62  6.48  32.4    111.17
0.8  off    1,000     1.97  0.010   1.97  7.86  39.3    111.17
original: the 2023 report on Bazaar's predecessor, which ran this experiment
  on AWS under unknown conditions, so the times are not comparable
± 95%: applies to this run only; another run may differ by more

all checks passed
`

exports[`packages/lab/test/bench.test.ts > TAP > the evaluation matches its snapshot > must match snapshot 1`] = `
# Performance evaluation

This page shows how fast Bazaar handles lookups and orders, and what clients notice when the leader crashes. For the storefront and checkout, see the [online store measurements](measurements.md).

All figures come from [one run](#repeat-the-measurements) on 2026-11-23, in which the clients and all servers shared one machine: 2 × Test CPU, 4 GiB, Linux, Node.js 24.

## How does the time change with p?

In this benchmark, 5 clients each look up one of 12 products at random, order it with probability p, and start over. One lookup plus its order, if there is one, is an *iteration*. An order waits until two replicas have it on disk, so a higher p adds that wait to more iterations.

\`./bin/bazaar bench --cache both\` starts two shops and warms them up. Each setting then runs for 10 s, in slices of a fraction of a second that alternate over every p and both shops. The times are averages in milliseconds. The 95% confidence intervals come from the variation between batches of slices. The intervals of savings and speedups are widened, so that all five hold at once with 95% confidence.

| p | With the cache | Without the cache | Time saved |
| ---: | ---: | ---: | ---: |
| 0 | 0.420 ± 0.010 | 0.750 ± 0.010 | 44% ± 2% |
| 0.2 | 0.720 ± 0.010 | 1.05 ± 0.010 | 31% ± 2% |
| 0.4 | 1.02 ± 0.010 | 1.35 ± 0.010 | 24% ± 2% |
| 0.6 | 1.32 ± 0.010 | 1.65 ± 0.010 | 20% ± 2% |
| 0.8 | 1.62 ± 0.010 | 1.95 ± 0.010 | 17% ± 2% |

![Average latency of lookups and orders at each p, with and without the cache](pictures/latency.svg)

Of the 21,656 orders that were read back, 0 differed from their confirmation.

This workload comes from the course project that Bazaar is based on, which reported 45.98 ms at p = 0 and 111.17 ms at p = 0.8. It measured a server on AWS under unknown conditions, so those figures aren't comparable with these.

## What does the cache save?

The last column above shows the share of the time that the cache saved. It served 83% of the lookups, and each hit saves one request from the frontend to the catalog. Orders always go to the leader, so the cache helps them only by leaving more CPU time.

\`./bin/bazaar bench --replacement\` traces a cache that holds only 1 of the products. Its hits and misses matched those of a least recently used (LRU) cache.

## Do clients notice a replica's crash?

Only as a delay. The frontend retries an order while the replicas elect a new leader.

\`./bin/bazaar chaos --failover 3\` killed the leader with SIGKILL 3 times while 5 clients sent requests. The time from a kill to the next confirmed order was 60.0 ms at the median, 80.0 ms at the 99th percentile, and 80.0 ms at most.

![Share of failovers that completed within a given time](pictures/failover.svg)

Of 12,345 requests, 0 failed. Of 0 confirmed orders, 0 were lost, wrong, or duplicated. The replicas' log files were identical afterward. The history was linearizable. (In a linearizable history, each request appears to take effect at a single moment between its start and its response.) [Reliability](reliability.md) covers other kinds of faults.

## Compared with PostgreSQL

\`./bin/bazaar bench --against postgres\` runs the same clients against Bazaar and against a conventional order service on PostgreSQL. With a synchronous standby, PostgreSQL waits for two synced copies of an order, as Bazaar does. Alone, it stores only one. A speedup above 1 means that Bazaar is faster.

### Orders only

The table shows orders per second when the clients only order. Each speedup is Bazaar's throughput divided by the throughput to its left. The last column is Bazaar when it stores its own order log in PostgreSQL.

| Workload | Bazaar | PostgreSQL | Speedup | PostgreSQL with a standby | Speedup | Bazaar on PostgreSQL |
| --- | ---: | ---: | ---: | ---: | ---: | ---: |
| 64 connections, 12 products | 15,600 | 5,400 | 2.9 | 2,800 | 5.6 | 11,600 |
| 64 connections, 1 product | 9,500 | 1,000 | 9.5 | 500 | 19.0 | 8,000 |
| 5 connections, 12 products | 5,100 | 5,200 | 0.98 | 2,500 | 2.0 | 4,300 |
| 1 connection, 12 products | 1,700 | 3,600 | 0.47 | 1,300 | 1.3 | 1,200 |

Bazaar stores all waiting orders as one batch, with one disk sync per replica. With few connections, there is little to batch, and each order pays the full cost of replication. In PostgreSQL, orders for the same product wait for the same row lock until the previous one has committed.

### Lookups and orders

Here each speedup is the service's average time for an iteration divided by Bazaar's, with its 95% confidence interval. The command also prints the times.

| p | Speedup over PostgreSQL | Speedup over PostgreSQL with a standby |
| ---: | ---: | ---: |
| 0 | 2.00 ± 0.08 | 2.00 ± 0.08 |
| 0.8 | 1.50 ± 0.06 | 2.00 ± 0.08 |

The PostgreSQL service has no cache, and Bazaar has one. At p = 0 there are no orders, so that row compares a cache with a database query.

### How the comparison works

- The PostgreSQL service is a Fastify server with a connection pool. A lookup is one prepared \`SELECT\`. An order is one prepared statement that checks the idempotency key, reduces the stock, and inserts the order. With 64 connections, the service is measured with three pool sizes, and its best result is shown.
- Bazaar runs with its default settings, except that it has enough stock to never sell out. PostgreSQL runs with its defaults, except for a larger \`max_wal_size\`. It's reached over TCP on the loopback interface, while Bazaar's processes talk to each other over Unix sockets.
- All servers get the same requests, products, and random seed (1). After a warm-up, each workload runs for 5 s, in time slices that alternate between the servers.
- All 300 orders were read back correctly from the three servers, and the stock matched.

## Where an order's time goes

An order goes from the frontend to the leader, on to a follower, and back, and both replicas sync it to disk at the same time. The order waits for both syncs. With one client, the leader's sync takes 17% of an order's time, by the leader's own clock. The rest goes to any further wait for the follower, HTTP, the messages between the processes, and the shop's own code. With five clients, the frontend also waits up to 2 ms for a batch to fill.

\`./bin/bazaar bench --limits\` prints the breakdown, and compares Bazaar with two minimal servers. "Bare Fastify" accepts the same requests but stores nothing. The "bare chain" makes the same hops and syncs as Bazaar, but has no order log, stock, idempotency keys, or elections. Each workload runs for 5 s after a warm-up, in alternating time slices.

| Bazaar's result as a multiple of | Bare Fastify | Bare chain |
| --- | ---: | ---: |
| Cached lookups per second, 50 connections | 0.80 | – |
| Orders per second, 64 connections | 0.80 | 0.89 |
| Median order latency, 5 connections | 3.00 | 1.20 |
| Median order latency, 1 connection | 3.00 | 1.20 |

## Large shops

A replica reads its order log when it starts and keeps an index of the orders in memory, so restart time and memory grow with the number of orders. The other two replicas keep accepting orders in the meantime.

\`./bin/bazaar bench --limits --preload 1000000\` compares a shop that has that many orders with an empty one, using five connections. It then kills a follower and times its restart. Finally, it deletes the data of a follower, which catches up by copying the order log from the leader while the clients keep ordering.

| With 1,000,000 stored orders | Result |
| --- | ---: |
| Median order latency, relative to an empty shop | 1.05 |
| CPU time per order, relative to an empty shop | 1 |
| Median order query latency, relative to an empty shop | 1.5 |
| Replica restart time (s) | 2 |
| Memory of one replica (MiB) | 120 |
| Memory of the whole shop (MiB) | 1,300 |
| Catch-up speed of an empty replica (orders per second) | 125,154 |
| Order throughput during catch-up, relative to normal | 0.45 |

In an idle shop with 10,000,000 orders, a replica restarts in 12.0 s and uses 220 MiB of memory. The whole shop uses 740 MiB.

## Repeat the measurements

This command runs all the benchmarks and writes this page. With the default options, allow about 25 minutes and 6 GB of free disk space. It fails on a wrong result, such as a lost order, but not on a slow one.

\`\`\`sh
./bin/bazaar bench --evaluation docs/internals/evaluation.md
\`\`\`

- A machine's speed drifts, so times can differ between runs by more than their intervals. Savings and speedups are steadier, because they compare slices that ran back to back.
- Across a network, every request and every replication step would take an extra round trip.
- Each client waits for a response before it sends its next request. To measure latency at a fixed request rate instead, use the \`--rate\` option of \`bench\`. It runs each setting in one piece, so that a backlog can build up.

`

exports[`packages/lab/test/bench.test.ts > TAP > the limits report compares the servers, and its JSON has ratios to the bare server > must match snapshot 1`] = `
Bazaar bench --limits · 5 s per workload, interleaved · 2 × Test CPU, 4 GiB, Linux, Node.js 24

request                        server            n  per second  average  ± 95%    p50    p99   max    CPU  client CPU
─────────────────────────────────────────────────────────────────────────────────────────────────────────────────────
cached lookup, 50 connections  Bazaar        1,000       8,000     1.20  0.010   1.20   4.80  24.0  0.100       0.030
                               bare Fastify  1,000      10,000    0.400  0.010  0.400   1.60  8.00  0.050       0.030
order, 64 connections          Bazaar        1,000       8,000     1.20  0.010   1.20   4.80  24.0  0.100       0.030
                               bare chain    1,000       9,000     1.00  0.010   1.00   4.00  20.0  0.080       0.030
                               bare Fastify  1,000      10,000    0.400  0.010  0.400   1.60  8.00  0.050       0.030
order, 5 connections           Bazaar        1,000       8,000     1.20  0.010   1.20   4.80  24.0  0.100       0.030
                               bare chain    1,000       9,000     1.00  0.010   1.00   4.00  20.0  0.080       0.030
                               bare Fastify  1,000      10,000    0.400  0.010  0.400   1.60  8.00  0.050       0.030
order, 1 connection            Bazaar        1,000       8,000     1.20  0.010   1.20   4.80  24.0  0.100       0.030
                               bare chain    1,000       9,000     1.00  0.010   1.00   4.00  20.0  0.080       0.030
                               bare Fastify  1,000      10,000    0.400  0.010  0.400   1.60  8.00  0.050       0.030
append + fdatasync, 200 bytes  disk          1,000           –    0.200  0.010  0.200  0.800  4.00      –           –
Bare Fastify accepts the same requests as Bazaar, but stores nothing.
The bare chain passes each order to two more processes, which both sync it to disk.
It makes the same hops as Bazaar, but has no order log, stock, idempotency keys, or elections.

Average of lookup plus order at p = 0.8 with five clients (ms): Bazaar 1.50 ± 0.020, bare chain 1.20 ± 0.020

Latency breakdown of an order with one client (medians)

phase              measured as                                                           ms  share
──────────────────────────────────────────────────────────────────────────────────────────────────
public HTTP        a bare Fastify POST                                                0.400    33%
frontend           total − public HTTP − an order sent directly to the leader         0.300    25%
leader call        a round trip to the leader that stores nothing                     0.100     8%
validate, respond  one of 100 retried orders in such a call                           0.050     4%
disk               total × the share of the time that the leader spends in syncs      0.200    17%
replicate, apply   an order sent directly to the leader − call, validation, and disk  0.150    13%
total              an order sent through the frontend                                  1.20   100%

all checks passed
`
