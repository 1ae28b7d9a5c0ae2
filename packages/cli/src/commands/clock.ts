import { getTimeZoneName, toLocalDate } from '@bazaar/contract'
import { dataOption, defineCommand, rejectConflictingOptions, stringOption } from '@bazaar/terminal'
import { fetchShopTimeZone, withShopConnection } from '../shop/shop-connection.ts'

export const clockCommand = defineCommand({
  meta: {
    name: 'clock',
    description: "Show the shop's date and time zone, change the zone, or fix future dates.",
  },
  args: {
    timeZone: stringOption(
      'ZONE',
      "change the time zone from now on, for example to Europe/Berlin; past days don't change",
    ),
    today: stringOption(
      'YYYY-MM-DD',
      "confirm today's date after fixing a system clock that ran ahead; permanently moves future-dated sales and reservations back",
    ),
    ...dataOption,
  },
  async run({ args }) {
    const { timeZone, today } = args
    rejectConflictingOptions('today', ['timeZone'], args)

    await withShopConnection(args.data, async shop => {
      if (timeZone !== undefined) await shop.client.setClock({ timeZone })
      if (today !== undefined) await shop.client.setClock({ today })

      const zone = await fetchShopTimeZone(shop)
      const { replicas } = await shop.client.getCluster()
      const running = replicas.filter(replica => replica.role !== 'down')
      const warning = (running.find(({ role }) => role === 'leader') ?? running[0])?.clockWarning

      console.log(`today is ${toLocalDate(Date.now(), zone)} in ${getTimeZoneName(zone)}`)
      console.log(warning ?? 'no order is dated in the future')
    })
  },
})
