export { dataEnvelope } from '@bazaar/contract'
