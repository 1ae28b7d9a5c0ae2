import type { BuyerRecord } from '../../../../orders/buyers/buyer-entry.ts'

/** Returns the text of the message that the buyer sent at `at`, if the record still has it. */
export function getMessageText(record: Pick<BuyerRecord, 'messages'> | null, at?: number): string | undefined {
  return record?.messages?.find(message => message.at === at)?.text
}
