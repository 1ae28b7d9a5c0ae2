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
2 × Test CPU, 4 GiB, Linux, Node 24
network round trip 0.090 ms (p50 of 3 connections); 40,000 warm-up iterations not counted

Average time of a lookup and, with probability p, an order (ms)

  p  cache      n  average  ± 95 %    p50   p99   max  original (overseas)
──────────────────────────────────────────────────────────────────────────
  0  on     1,000    0.310   0.010  0.310  1.24  6.20                45.98
  0  off    1,000    0.620   0.010  0.620  2.48  12.4                45.98
0.8  on     1,000     1.62   0.010   1.62  6.48  32.4               111.17
0.8  off    1,000     1.97   0.010   1.97  7.86  39.3               111.17
original: the 2023 report, measured over the internet from a laptop to a shop in us-east-1
± 95 %: applies to this run only; another run may differ by more

Lookups only (ms)

  p  cache      n  average  ± 95 %    p50   p99   max
─────────────────────────────────────────────────────
  0  on     1,000    0.310   0.010  0.310  1.24  6.20
  0  off    1,000    0.620   0.010  0.620  2.48  12.4
0.8  on     1,000    0.420   0.010  0.420  1.68  8.40
0.8  off    1,000    0.750   0.010  0.750  3.00  15.0

Orders only (ms)

  p  cache      n  average  ± 95 %   p50   p99   max
────────────────────────────────────────────────────
  0  on         0        –       –     –     –     –
  0  off        0        –       –     –     –     –
0.8  on     1,000     1.50   0.010  1.50  6.00  30.0
0.8  off    1,000     1.52   0.010  1.52  6.08  30.4

Throughput, cache hits, and failures

  p  cache  requests/s  hits  rejected  sold out  errors
────────────────────────────────────────────────────────
  0  on          3,600  83 %         0         0       0
  0  off         3,600   0 %         0         0       0
0.8  on          3,600  83 %         0         0       0
0.8  off         3,600   0 %         0         0       0

verified: 21,656 orders read back (20,056 from the warm-up), 0 differ
stock: 23,998,400 units, as expected

all checks passed
`

exports[`packages/lab/test/bench.test.ts > TAP > the evaluation matches its snapshot and stays short > must match snapshot 1`] = `
# Evaluation

Is Bazaar fast enough for your shop? Read its figures here, or measure them on your machine:

\`\`\`sh
./bin/bazaar bench --evaluation docs/evaluation.md
\`\`\`

Measured on 2026-11-23: 2 × Test CPU, 4 GiB, Linux, Node 24. Each load ran for 5 s, in turns with those beside it, after a warm-up. Times are in ms.

## Beside the usual order service

The usual service is Fastify with PostgreSQL, and has Bazaar’s requests and answers. An order is one prepared statement, which looks for the key, takes the units and writes the order. The best of three pool sizes counts. Bazaar answers when two processes have synced the order, and so does the database with a standby. \`bench --against postgres\` measures this, and p99.

| orders a second | Bazaar | one statement | × | with a synchronous standby | × |
| --- | ---: | ---: | ---: | ---: | ---: |
| 64 connections, 12 products | 15,600 | 5,400 | 2.9 | 2,800 | 5.6 |
| 64 connections, one hot product | 16,200 | 2,400 | 6.8 | 1,100 | 14.7 |
| 5 connections, 12 products | 5,100 | 5,200 | 0.98 | 2,500 | 2.0 |
| 1 connection, 12 products | 1,700 | 3,600 | 0.47 | 1,300 | 1.3 |

**Bazaar is slower** than one database without a standby at 5 connections and at 1 connection. With its own orders in PostgreSQL, Bazaar takes 11,600 / 11,400 / 4,300 / 1,200 orders a second.

## Baselines

The bare Fastify has Bazaar’s requests and answers, but stores nothing. The bare chain passes each order to two more processes, which both sync it: Bazaar’s steps without log, stock, key or election.

| load | bare Fastify | bare chain | Bazaar |
| --- | ---: | ---: | ---: |
| cached look-ups a second, 50 connections | 10,000 | – | 8,000 |
| orders a second, 64 connections | 10,000 | 9,000 | 8,000 |
| median order, 5 connections | 0.400 | 1.00 | 1.20 |
| median order, 1 connection | 0.400 | 1.00 | 1.20 |

**One client alone** waits for each hop and for the disk (0.200 ms to append and sync a line), so even the bare chain needs 1.00 ms and takes only 9,000 orders a second.

## Look-up plus order

5 clients look up one of 12 products, and order it with probability p. Each figure is the average of 1,000 turns, with its 95 % confidence interval. Of 21,656 orders read back, 0 differed.

| p | with cache | without cache | original report, over an ocean |
| ---: | ---: | ---: | ---: |
| 0 | 0.420±0.010 | 0.750±0.010 | 45.98 |
| 0.2 | 0.720±0.010 | 1.05±0.010 | 57.47 |
| 0.4 | 1.02±0.010 | 1.35±0.010 | 77.91 |
| 0.6 | 1.32±0.010 | 1.65±0.010 | 90.48 |
| 0.8 | 1.62±0.010 | 1.95±0.010 | 111.17 |

![Latency](pictures/latency.svg)

The cache holds 1 product, answered 83 % of the look-ups, and behaved like an LRU cache. At a low p, the front-end often waits in vain, up to 2 ms, for orders that can travel together.

## Growth

| with 1,000,000 orders stored | measured | goal |
| --- | ---: | --- |
| an order’s median, × a new shop’s | 1.05 | ≤1.1, met |
| its processor time, × | 1 | ≤1.1, met |
| a query’s median, × | 1.5 | ≤1.1, missed |
| a replica’s restart, s | 2 | ≤2.5, met |
| a replica’s memory, MiB | 120 | ≤150, met |
| the shop’s memory, MiB | 1,300 | ≤600, MISSED |
| orders a second that an empty replica copies | 125,154 | ≥100,000, met |
| clients’ orders meanwhile, × | 0.45 | ≥0.8, missed |

With 10,000,000 orders, a replica restarts in 12.0 s and takes 220 MiB, the whole shop 740 MiB.

## Failover

The leader was killed 3 times while 5 clients shopped. The next order was answered within 60.0 ms (median), 80.0 ms (p99) and 80.0 ms (longest). Of 12,345 requests 0 failed; of 0 orders 0 were lost, wrong or doubled. The history is linearizable, and the replicas’ files are identical.

![Failover](pictures/failover.svg)

## Limits

- **One machine:** clients, shop and databases share its processors and one disk. No network is between them.
- **One run:** the next may differ by more than the intervals say.
- **The original report** of the course project timed a laptop overseas, so no factor follows.

`

exports[`packages/lab/test/bench.test.ts > TAP > the limits report compares the servers, and its JSON has ratios to the bare server > must match snapshot 1`] = `
Bazaar bench --limits · 5 s per workload, interleaved · 2 × Test CPU, 4 GiB, Linux, Node 24

request                        server            n  per second  average  ± 95 %    p50    p99   max    CPU  client CPU
──────────────────────────────────────────────────────────────────────────────────────────────────────────────────────
cached lookup, 50 connections  Bazaar        1,000       8,000     1.20   0.010   1.20   4.80  24.0  0.100       0.030
                               bare Fastify  1,000      10,000    0.400   0.010  0.400   1.60  8.00  0.050       0.030
order, 64 connections          Bazaar        1,000       8,000     1.20   0.010   1.20   4.80  24.0  0.100       0.030
                               bare chain    1,000       9,000     1.00   0.010   1.00   4.00  20.0  0.080       0.030
                               bare Fastify  1,000      10,000    0.400   0.010  0.400   1.60  8.00  0.050       0.030
order, 5 connections           Bazaar        1,000       8,000     1.20   0.010   1.20   4.80  24.0  0.100       0.030
                               bare chain    1,000       9,000     1.00   0.010   1.00   4.00  20.0  0.080       0.030
                               bare Fastify  1,000      10,000    0.400   0.010  0.400   1.60  8.00  0.050       0.030
order, 1 connection            Bazaar        1,000       8,000     1.20   0.010   1.20   4.80  24.0  0.100       0.030
                               bare chain    1,000       9,000     1.00   0.010   1.00   4.00  20.0  0.080       0.030
                               bare Fastify  1,000      10,000    0.400   0.010  0.400   1.60  8.00  0.050       0.030
append + fdatasync, 200 bytes  disk          1,000           –    0.200   0.010  0.200  0.800  4.00      –           –
Bare Fastify has the same requests and responses as Bazaar, but stores nothing.
The bare chain passes each order to two more processes, which both sync it to disk.
It takes Bazaar's steps, but has no order log, stock, idempotency keys, or elections.

Average of lookup plus order at p = 0.8 with five clients (ms): Bazaar 1.50 ± 0.020, bare chain 1.20 ± 0.020

Latency breakdown of an order with one client (medians)

phase              measured as                                                           ms  share
──────────────────────────────────────────────────────────────────────────────────────────────────
public HTTP        a bare Fastify POST                                                0.400   33 %
frontend           total − public HTTP − an order sent directly to the leader         0.300   25 %
leader call        a round trip to the leader that stores nothing                     0.100    8 %
validate, respond  one of 100 retried orders in such a call                           0.050    4 %
disk               writing and syncing one line in a preallocated file                0.200   17 %
replicate, apply   an order sent directly to the leader − call, validation, and disk  0.150   13 %
total              an order sent through the frontend                                  1.20  100 %

all checks passed
`
