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

Average time of a lookup and, with probability p, an order (ms)

  p  cache      n  average  ± 95%    p50   p99   max  original
──────────────────────────────────────────────────────────────
  0  on     1,000    0.310  0.010  0.310  1.24  6.20     45.98
  0  off    1,000    0.620  0.010  0.620  2.48  12.4     45.98
0.8  on     1,000     1.62  0.010   1.62  6.48  32.4    111.17
0.8  off    1,000     1.97  0.010   1.97  7.86  39.3    111.17
original: the 2023 report, measured against a server on AWS under unknown conditions, so not comparable
± 95%: applies to this run only; another run may differ by more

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

verified: 21,656 orders read back (20,056 from the warm-up), 0 differ
stock: 23,998,400 units, as expected

all checks passed
`

exports[`packages/lab/test/bench.test.ts > TAP > the evaluation matches its snapshot > must match snapshot 1`] = `
# Performance evaluation

This page shows how fast Bazaar handles lookups and orders, how that compares with a service on PostgreSQL, and how quickly it recovers from a crash. For the storefront and checkout, see the [online store measurements](measurements.md).

The results were measured on 2026-11-23 on one machine: 2 × Test CPU, 4 GiB, Linux, Node.js 24. This command runs all the benchmarks and writes this page. With the default options, it takes about 20 minutes and needs about 4 GB of free disk space. The comparisons also need PostgreSQL to be installed.

\`\`\`sh
./bin/bazaar bench --evaluation docs/internals/evaluation.md
\`\`\`

## Latency compared with PostgreSQL

In the main workload, 5 concurrent clients each look up one of 12 products at random, order it with probability p, and immediately start over. One lookup plus its order, if there is one, is called an iteration. The same workload runs against Bazaar and against a conventional order service on PostgreSQL, with and without a synchronous standby.

The table shows the average time of an iteration in milliseconds, with its 95% confidence interval. Each speedup is the time to its left divided by Bazaar's time, so a value above 1 means that Bazaar is faster.

| p | Bazaar | PostgreSQL | Speedup | PostgreSQL with a standby | Speedup |
| ---: | ---: | ---: | ---: | ---: | ---: |
| 0 | 0.250 ± 0.007 | 0.500 ± 0.015 | 2.00 ± 0.08 | 0.500 ± 0.015 | 2.00 ± 0.08 |
| 0.8 | 1.00 ± 0.030 | 1.50 ± 0.045 | 1.50 ± 0.06 | 2.00 ± 0.060 | 2.00 ± 0.08 |

The goal is to be at least 1.5 times as fast as PostgreSQL with a standby at every p. Bazaar meets this goal.

### How the comparison works

- The PostgreSQL service is a Fastify server with a connection pool. A lookup is one prepared \`SELECT\`. An order is one prepared statement that checks the idempotency key, reduces the stock, and inserts the order. The requests and responses have the same format as Bazaar's.
- Bazaar has a product cache, and the PostgreSQL service doesn't. At p = 0 there are no orders, so that row compares a cache with a database query. Adding a cache to the service would narrow or close that gap.
- Bazaar confirms an order once two of its three replicas have synced it to disk. PostgreSQL with a standby also waits for two synced copies, so it offers the same durability. Without a standby, it stores only one copy.
- Bazaar runs with its default settings, except that it has enough stock to never sell out. PostgreSQL runs with its defaults, except for a larger \`max_wal_size\`. It's reached over TCP on the loopback interface, while Bazaar's processes talk to each other over Unix sockets.
- All three servers get the same client code, products, and random seed (1). After a warm-up, each is measured for 5 s at each p, in at least 20 time slices that alternate between the servers. The confidence intervals are computed from the variation between the slices.
- All 300 orders were read back correctly from the three servers, and the stock matched.

To run only the comparisons with PostgreSQL, use \`./bin/bazaar bench --against postgres\`.

### What limits the speedup

This table splits the iterations into their two requests. Each cell shows the average lookup and the average order, in milliseconds.

| p | Bazaar | PostgreSQL | PostgreSQL with a standby | Bazaar's cache hits |
| ---: | ---: | ---: | ---: | ---: |
| 0 | 0.063 / 0.500 | 0.125 / 1.00 | 0.125 / 1.00 | 83% |
| 0.8 | 0.250 / 2.00 | 0.375 / 3.00 | 0.500 / 4.00 | 83% |

At a low p, Bazaar's lead comes mostly from its lookups. But orders take much longer, so they dominate the average even at p = 0.2, and five clients are too few to form large batches. Each order goes from the frontend to the leader, on to a follower, and back. That is as many hops as from the service to PostgreSQL and its standby, so Bazaar gains much less on orders than on lookups.

The hops cost more than the disk. With one client, the median order takes 1.20 ms, and one disk sync accounts for only 17% of that. Most of the rest is spent handling HTTP and passing messages between processes. \`./bin/bazaar bench --limits\` prints the full breakdown.

With five clients, the frontend also waits up to 2 ms for a batch to fill. Without that wait, iterations are no faster, and clients that only place orders lose about a quarter of their throughput.

## Throughput compared with PostgreSQL

Here the clients only place orders, as fast as they can, and the table shows orders per second. Each speedup is Bazaar's throughput divided by the throughput to its left. With 64 connections, the PostgreSQL service is measured with three pool sizes, and its best result is shown. The last column is Bazaar when it stores its own order log in PostgreSQL.

| Workload | Bazaar | PostgreSQL | Speedup | PostgreSQL with a standby | Speedup | Bazaar on PostgreSQL |
| --- | ---: | ---: | ---: | ---: | ---: | ---: |
| 64 connections, 12 products | 15,600 | 5,400 | 2.9 | 2,800 | 5.6 | 11,600 |
| 64 connections, 1 product | 9,500 | 1,000 | 9.5 | 500 | 19.0 | 8,000 |
| 5 connections, 12 products | 5,100 | 5,200 | 0.98 | 2,500 | 2.0 | 4,300 |
| 1 connection, 12 products | 1,700 | 3,600 | 0.47 | 1,300 | 1.3 | 1,200 |

Bazaar benefits from concurrency because it stores all waiting orders as one batch, with one disk sync per replica. In PostgreSQL, orders for the same product wait for the same row lock until the previous one has committed, so a flash sale of a single product is its worst case.

With few connections, there is little to batch, and each order pays the full cost of replication. Bazaar is slower than PostgreSQL without a standby at 5 connections and at 1 connection.

## Effect of the cache

This benchmark runs the main workload, a lookup followed by an order with probability p, on two shops: one with the frontend's cache and one without. Each figure is the average of 1,000 iterations in milliseconds, with its 95% confidence interval. These runs are short and not interleaved, so they vary more than their intervals suggest.

| p | With the cache | Without the cache |
| ---: | ---: | ---: |
| 0 | 0.420 ± 0.010 | 0.750 ± 0.010 |
| 0.2 | 0.720 ± 0.010 | 1.05 ± 0.010 |
| 0.4 | 1.02 ± 0.010 | 1.35 ± 0.010 |
| 0.6 | 1.32 ± 0.010 | 1.65 ± 0.010 |
| 0.8 | 1.62 ± 0.010 | 1.95 ± 0.010 |

![Average latency of lookups and orders at each p, with and without the cache](pictures/latency.svg)

The cache served 83% of the lookups. A hit saves one request from the frontend to the catalog, which is cheap when both run on the same machine. Orders always go to the leader, so the cache only helps them by leaving more CPU time.

In a separate trace with \`--cache 1\`, the hits and misses matched those of a least recently used (LRU) cache. Of the 21,656 orders that were read back, 0 differed from their confirmation.

## The original course report

The main workload comes from the course project that Bazaar is based on. That project's report measured it against a server on AWS under unknown conditions, so its figures are **not comparable** with the others on this page.

| Original report | p = 0 | p = 0.2 | p = 0.4 | p = 0.6 | p = 0.8 |
| --- | ---: | ---: | ---: | ---: | ---: |
| Average iteration (ms) | 45.98 | 57.47 | 77.91 | 90.48 | 111.17 |

## Overhead compared with minimal servers

Two minimal servers show how much faster Bazaar could be on this machine. "Bare Fastify" accepts the same requests but stores nothing. The "bare chain" passes each order to two more processes, which both sync it to disk. It makes the same hops as Bazaar, but has no order log, stock, idempotency keys, or elections. Each workload runs for 5 s after a warm-up, in alternating time slices.

| Measurement | Bare Fastify | Bare chain | Bazaar |
| --- | ---: | ---: | ---: |
| Cached lookups per second, 50 connections | 10,000 | – | 8,000 |
| Orders per second, 64 connections | 10,000 | 9,000 | 8,000 |
| Median order latency (ms), 5 connections | 0.400 | 1.00 | 1.20 |
| Median order latency (ms), 1 connection | 0.400 | 1.00 | 1.20 |

Bazaar reaches 80% of bare Fastify's lookup throughput and 89% of the bare chain's order throughput. A single client has to wait for every hop and for the disk, where appending and syncing one line takes 0.200 ms. As a result, even the bare chain handles only 9,000 orders per second on one connection.

## Large shops

This benchmark compares a shop that has 1,000,000 stored orders with an empty one, using five connections. It then kills a follower and times its restart. Finally, it deletes the data of a follower, which has to catch up by copying the order log from the leader while the clients keep ordering.

| With 1,000,000 stored orders | Measured | Goal | Result |
| --- | ---: | ---: | --- |
| Median order latency, relative to an empty shop | 1.05 | ≤ 1.1 | met |
| CPU time per order, relative to an empty shop | 1 | ≤ 1.1 | met |
| Median order query latency, relative to an empty shop | 1.5 | ≤ 1.1 | missed |
| Replica restart time (s) | 2 | ≤ 2.5 | met |
| Memory of one replica (MiB) | 120 | ≤ 150 | met |
| Memory of the whole shop (MiB) | 1,300 | ≤ 600 | MISSED |
| Catch-up speed of an empty replica (orders per second) | 125,154 | ≥ 100,000 | met |
| Order throughput during catch-up, relative to normal | 0.45 | ≥ 0.8 | missed |

Bazaar meets 5 of these 8 goals. A replica reads its order log when it starts and keeps an index of the orders in memory, so restart time and memory grow with the number of orders. The other two replicas keep accepting orders in the meantime, but they share the CPUs and the disk with the one that is restarting or catching up.

With 10,000,000 orders, a replica restarts in 12.0 s and uses 220 MiB of memory. The whole shop uses 740 MiB.

## Failover

The leader was killed with SIGKILL 3 times while 5 clients sent requests. The time from a kill to the next confirmed order was 60.0 ms at the median, 80.0 ms at the 99th percentile, and 80.0 ms at most. The frontend retries orders until the replicas have elected a new leader, so clients see a delay instead of an error.

![Share of failovers that completed within a given time](pictures/failover.svg)

Of 12,345 requests, 0 failed. Of 0 confirmed orders, 0 were lost, wrong, or duplicated. The replicas' log files were identical afterward. The history was linearizable. (In a linearizable history, each request appears to take effect at a single moment between its start and its response.) [Reliability](reliability.md) covers other kinds of faults.

## Limitations of these measurements

- The clients, the shop, and the databases share the CPUs and the disk of one machine. Across a network, every request and every replication step would take an extra round trip.
- All figures come from one run. The confidence intervals don't cover differences between runs or machines, which can be larger. Compare figures within a table rather than across tables.
- Each client waits for a response before it sends its next request. To measure latency at a fixed request rate instead, use the \`--rate\` option of \`bench\`.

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
disk               writing and syncing one line in a preallocated file                0.200    17%
replicate, apply   an order sent directly to the leader − call, validation, and disk  0.150    13%
total              an order sent through the frontend                                  1.20   100%

all checks passed
`
