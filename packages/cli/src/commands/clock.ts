import { getTimeZoneName, toLocalDate } from '@bazaar/contract'
import { fetchShopTimeZone, withShopConnection } from '../shop-connection.ts'
import { dataOption, defineCommand, rejectConflictingOptions, stringOption } from '../terminal/index.ts'

export const clockCommand = defineCommand({
  meta: {
    name: 'clock',
    description: "Shows the shop's day and time zone, and what is wrong with them, or sets them right.",
  },
  args: {
    timeZone: stringOption('Europe/Berlin', 'change the time zone from now on; days that are over stay as they are'),
    today: stringOption(
      'YYYY-MM-DD',
      "after a clock was ahead: confirm that the machine's date is right now; sales and holds with a later time move back, for good",
    ),
    ...dataOption,
  },
  async run({ args }) {
    const { timeZone, today } = args
    rejectConflictingOptions('today', ['timeZone'], args)
    await withShopConnection(args.data, async shop => {
      if ((timeZone ?? today) !== undefined) {
        await shop.requester.call('PUT', '/clock', JSON.stringify({ timeZone, today }))
      }

      const zone = await fetchShopTimeZone(shop)
      const leader = (await shop.client.cluster()).replicas.find(({ role }) => role === 'leader')
      const warning = leader?.role === 'leader' ? leader.clockWarning : undefined
      console.log(
        `today is ${toLocalDate(Date.now(), zone)} in ${getTimeZoneName(zone)}\n${warning ?? 'no order is dated in the future'}`,
      )
    })
  },
})
