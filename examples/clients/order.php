<?php // Reserves a cart and marks the order as paid: BAZAAR_TOKEN=… php order.php WEB-8812

const MAX_ATTEMPTS = 10;
const RESERVATION_SECONDS = 900;

/** Retries until the shop accepts or rejects the request. All attempts share a key, so it's applied only once. */
function send(string $method, string $path, array $body, string $idempotencyKey): array
{
    $url = (getenv('BAZAAR_URL') ?: 'http://127.0.0.1:8080') . $path;
    $context = stream_context_create(['http' => [
        'method' => $method,
        'header' => [
            'Authorization: Bearer ' . getenv('BAZAAR_TOKEN'),
            'Content-Type: application/json',
            "Idempotency-Key: $idempotencyKey",
        ],
        'content' => json_encode($body),
        'timeout' => 15,
        'ignore_errors' => true,
    ]]);

    $mayHaveHappened = false;
    for ($attempt = 0; $attempt < MAX_ATTEMPTS; $attempt++) {
        $response = json_decode((string) @file_get_contents($url, false, $context), true);
        if (isset($response['data'])) {
            return $response['data'];
        }

        // The shop may have created the order even though no response arrived, so treat that like a 503.
        $code = $response['error']['code'] ?? 503;
        if ($code < 500 && $code !== 429) {
            $outcome = $mayHaveHappened ? 'outcome unknown' : 'rejected';
            throw new RuntimeException("$outcome: {$response['error']['reason']}: {$response['error']['message']}");
        }
        // This attempt may succeed even if the shop rejects the next one.
        $mayHaveHappened = $mayHaveHappened || $code >= 500;
        usleep(min(100_000 * 2 ** $attempt, 5_000_000));
    }

    throw new RuntimeException('no response: run this again with the same reference');
}

$reference = $argv[1];
$cart = ['lines' => [['name' => 'Tux', 'quantity' => 2]], 'hold' => RESERVATION_SECONDS, 'reference' => $reference];
$order = send('POST', '/orders', $cart, $reference);

// Charge $order['total'] here, and pass on the ID and the amount that your payment provider reports.
$payment = ['id' => "payment-$reference", 'amount' => $order['total']];

$paid = ['state' => 'placed', 'payment' => $payment];
$order = send('PATCH', "/orders/{$order['number']}", $paid, "paid-{$payment['id']}");
echo "{$order['number']} {$order['state']} {$order['total']}\n";
