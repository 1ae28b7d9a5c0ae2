import t from 'tap'
import { limitLength } from '../src/shared/ui/length-limit.ts'

/** The UTF-16 units that a field for three characters allows when `data` replaces the text from `selectionStart` on. */
function getAllowedUnits(value: string, data: string | null, selectionStart = value.length, inputType = 'insertText') {
  const field = { value, selectionStart, selectionEnd: value.length, maxLength: 3 }
  limitLength(3).onBeforeInput({ currentTarget: field, data, inputType } as never)
  return field.maxLength
}

t.test('a field has room for as many characters as the server accepts', async t => {
  t.equal(getAllowedUnits('ab', 'cd'), 3)
  t.equal(getAllowedUnits('🦊', 'a🦊🦊'), 5)
  t.equal(getAllowedUnits('abcd', '🦊🦊🦊'), 3, 'a field that is already too full gets no more room')
  t.equal(getAllowedUnits('🦊🦊🦊', 'abcd', 0), 3, 'replaced text no longer counts')
  t.equal(getAllowedUnits('', null, 0, 'historyUndo'), 6, 'undoing may bring back three emojis')
})
