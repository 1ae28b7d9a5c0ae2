<?php // Holds a basket and marks it as paid: BAZAAR_TOKEN=… php order.php WEB-8812

/** Repeats a request until the shop decides. All attempts have one key, so the shop carries it out only once. */
function call(string $method, string $path, array $body, string $key): array
{
    $url = (getenv('BAZAAR_URL') ?: 'http://127.0.0.1:8080') . $path;
    $header = ['Authorization: Bearer ' . getenv('BAZAAR_TOKEN'), 'Content-Type: application/json', "Idempotency-Key: $key"];
    $http = ['method' => $method, 'header' => $header, 'content' => json_encode($body), 'timeout' => 15, 'ignore_errors' => true];
    for ($attempt = 0; $attempt < 10; $attempt++) {
        $answer = json_decode((string) @file_get_contents($url, false, stream_context_create(['http' => $http])), true);
        if (isset($answer['data'])) {
            return $answer['data'];
        }
        // The shop may have made the order, although no answer came. That is as uncertain as a 503.
        $code = $answer['error']['code'] ?? 503;
        if ($code < 500 && $code !== 429) {
            throw new RuntimeException("refused: {$answer['error']['reason']}: {$answer['error']['message']}");
        }
        usleep(min(100_000 * 2 ** $attempt, 5_000_000));
    }
    throw new RuntimeException('no answer: run this again with the same reference');
}

$reference = $argv[1];
$order = call('POST', '/orders', ['lines' => [['name' => 'Tux', 'quantity' => 2]], 'hold' => 900, 'reference' => $reference], $reference);
// Charge $order['total'] here.
$order = call('PATCH', "/orders/{$order['number']}", ['state' => 'placed'], "$reference-paid");
echo "{$order['number']} {$order['state']} {$order['total']}\n";
