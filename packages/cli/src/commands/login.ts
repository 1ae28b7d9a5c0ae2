import { BazaarError, parsePublicUrl } from '@bazaar/contract'
import { CommandLineError, dataOption, defineCommand, stringOption } from '@bazaar/terminal'
import { createLocalSignInLink, createRemoteSignInLink } from '../sign-in/create-link.ts'
import {
  introduceSignInLink,
  isPlainHttpOverNetwork,
  linkLifetimeMinutes,
  type SignInLink,
} from '../sign-in/link-text.ts'

export const loginCommand = defineCommand({
  meta: {
    name: 'login',
    description:
      'Print a link that signs you in to the admin as the owner.\n' +
      `The link works once and expires in ${linkLifetimeMinutes} minutes.`,
  },
  args: {
    ...dataOption,
    url: stringOption('URL', "URL of a shop on another server; requires the owner's token in ADMIN_TOKEN"),
  },
  async run({ args }) {
    const link = args.url === undefined ? await createLocalSignInLink(args.data) : await createLinkAt(args.url)

    // Only the link goes to stdout, so that a script can pass it to a browser.
    console.error(introduceSignInLink(link))
    console.log(link.url)
  },
})

async function createLinkAt(urlText: string): Promise<SignInLink> {
  const url = parseShopUrl(urlText)
  const token = process.env.ADMIN_TOKEN?.trim()
  if (!token) throw new CommandLineError("--url requires the owner's token; set it in ADMIN_TOKEN")
  if (isPlainHttpOverNetwork(url)) console.error("bazaar: sending the owner's token over plain HTTP; prefer https://")

  try {
    return await createRemoteSignInLink(url, token)
  } catch (error) {
    if (!(error instanceof BazaarError) || ![401, 403].includes(error.code)) throw error

    const advice = "run bazaar login on the shop's server, where it needs no token"
    throw new BazaarError('UNAUTHORIZED', `ADMIN_TOKEN isn't the owner's token for ${url}; check it, or ${advice}`)
  }
}

function parseShopUrl(text: string): string {
  try {
    return parsePublicUrl(text)
  } catch (error) {
    throw new CommandLineError(`--url ${(error as Error).message}`)
  }
}
