import { WebhookHeaders, WebhookPayload } from '@bazaar/contract'

const description = `The shop posts each change of an order to your URL, in sequence and at least once. Verify the
signature with a [Standard Webhooks](https://www.standardwebhooks.com) library and the secret that \`bazaar hooks add\`
printed.

Returns and refunds also have the state \`placed\`, so use the order's \`number\` to fulfill it only once.`

/** Returns the `webhooks` of the OpenAPI document: the requests that the shop sends, by event type. */
export function describeWebhooks(): Record<string, { post: object }> {
  const parameters = Object.entries(WebhookHeaders.properties).map(([name, header]) => {
    const { description, ...schema } = header as { description?: string }
    return { name, in: 'header', required: true, description, schema }
  })

  const post = {
    operationId: 'orderChanged',
    tags: ['webhooks'],
    summary: 'An order changed',
    description,
    security: [],
    parameters,
    requestBody: { content: { 'application/json': { schema: WebhookPayload } } },
    responses: {
      '2XX': { description: 'You accepted the event. Respond within 15 seconds.' },
      410: { description: 'Stops the webhook until you run `bazaar hooks resume`.' },
      default: {
        description: 'The shop retries for about three days, with delays that grow to 30 minutes. Later events wait.',
      },
    },
  }

  return { [WebhookPayload.properties.type.const]: { post } }
}
