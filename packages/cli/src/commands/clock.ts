import { dayOf, zoneName } from '@bazaar/contract'
import { dataOption, defineCommand, option, refuseMeaningless } from '../terminal/index.ts'
import { withShop, zoneOf } from './with-shop.ts'

export const clockCommand = defineCommand({
  meta: {
    name: 'clock',
    description: "Shows the shop's day and time zone, and what is wrong with them, or sets them right.",
  },
  args: {
    timeZone: option('Europe/Berlin', 'change the time zone from now on; days that are over stay as they are'),
    today: option(
      'YYYY-MM-DD',
      "after a clock was ahead: confirm that the machine's date is right now; sales and holds with a later time move back, for good",
    ),
    ...dataOption,
  },
  async run({ args }) {
    const { timeZone, today } = args
    refuseMeaningless('today', ['timeZone'], args)
    await withShop(args.data, async shop => {
      if ((timeZone ?? today) !== undefined) {
        await shop.requester.call('PUT', '/clock', JSON.stringify({ timeZone, today }))
      }

      const zone = await zoneOf(shop)
      const leader = (await shop.client.cluster()).replicas.find(({ role }) => role === 'leader')
      const warning = leader?.role === 'leader' ? leader.clockWarning : undefined
      console.log(
        `today is ${dayOf(Date.now(), zone)} in ${zoneName(zone)}\n${warning ?? 'no order is dated in the future'}`,
      )
    })
  },
})
