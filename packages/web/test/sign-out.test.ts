import './fixtures/browser-globals.ts'
import t from 'tap'
import { getBuyerSelection } from '../src/admin/buyers/buyer-selection.ts'
import { currentUpload, keptOptions } from '../src/admin/import/upload.ts'
import { selectedNumbers, setSelected } from '../src/admin/shipping/selection.ts'
import { getStorageKey, safeSessionStorage, saveAccessToken } from '../src/shared/storage.ts'

const selectBuyers = () => getBuyerSelection({ key: 'FRI', title: 'Friday' } as never)

const readChoices = () => ({
  skus: selectBuyers().skus,
  toShip: [...selectedNumbers.value],
  fileName: currentUpload.value?.file.name,
  shouldRemoveSamples: keptOptions.value.shouldRemoveSamples,
})

t.test("signing out clears the choices of the buyers' screen, Ship and the import", async t => {
  saveAccessToken('first')
  selectBuyers().setVariant('FRI', false)
  setSelected([4], true)
  currentUpload.value = { file: new File([], 'stock.csv'), contents: new Error('Unread'), overrides: new Map() }
  keptOptions.value = { shouldDownloadImages: true, shouldRemoveSamples: false }

  saveAccessToken('renewed')
  t.strictSame(readChoices(), { skus: [], toShip: [4], fileName: 'stock.csv', shouldRemoveSamples: false })

  saveAccessToken(null)
  t.strictSame(readChoices(), { skus: ['FRI'], toShip: [], fileName: undefined, shouldRemoveSamples: true })
  for (const name of ['buyer-choices', 'chosen']) t.equal(safeSessionStorage.getItem(getStorageKey(name)), '[]')
})
