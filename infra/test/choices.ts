/** A value other than the default for each setting that is read from the deployed template. */
export const everyChoice = {
  instanceType: 't3.small',
  domain: 'shop.example',
  repository: 'git@localhost:shop/bazaar.git',
  repositoryKey: '/bazaar/key',
  registry: 'https://mirror.example/npm',
  database: '/bazaar/database',
  adminToken: '/bazaar/token',
  // A domain allows no other port.
  port: '80',
  cache: '77',
  replicas: '5',
  restock: '2m',
  orders: 'open',
  rateLimit: '20',
  currency: 'EUR',
  cors: 'https://one.example,https://two.example',
  stock: '7',
  timeZone: 'Europe/Berlin',
  instanceProfile: 'LabInstanceProfile',
  keyPair: 'vockey',
  sshFrom: '192.0.2.7/32',
}
