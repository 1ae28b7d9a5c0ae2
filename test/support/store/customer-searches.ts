/** Searches for email addresses and products that the server and the admin's instant filter must answer alike. */

/** Orders 1 and up. */
export const customerOrders = [
  { product: 'MUG', buyer: { name: 'Ann Lee', email: 'Ann.Lee@example.org' } },
  { product: 'MUG', buyer: { name: 'Joann Lee', email: 'joann.lee@example.org' } },
  { product: 'Mugwort', buyer: { email: 'ann.lee@example.org.uk' } },
  { product: 'LP', buyer: { email: 'müller@example.org' }, note: 'ann.lee@example.org' },
  { product: '036000291452', buyer: { email: 'muller@example.org' }, reference: 'WEB8812' },
  { product: 'LP', customer: 'ann.lee@example.org' },
  { product: 'LP', customer: 'joann.lee@example.org' },
]

export const customerSearches = {
  'ann.lee@example.org': [1, 6],
  'Ann Lee <ANN.LEE@example.org>': [1, 6],
  'ann.lee@example.org.': [1, 6],
  '(ann.lee@example.org);': [1, 6],
  'ann.lee@': [1, 2, 3, 4, 6, 7],
  '@example.org.uk': [3],
  'müller@example.org': [4],
  'muller@example.org': [5],
  'mueller@': [4],
  mugs: [1, 2],
  'joann mugs': [2],
  lees: [],
  '0036000291452': [5],
  web8812: [5],
  8812: [],
}
