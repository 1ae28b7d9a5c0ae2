import { type ColumnRole, columnRoles, type FileColumn, getFieldLabel } from '@bazaar/products'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { capitalize } from '../state/format.ts'
import { setColumnRole, type Upload } from './upload.ts'

/** Up to this many columns are shown at once. Other shops' exports have about 50, which are mapped automatically. */
const maxOpenColumns = 12

type ColumnMappingProps = { columns: readonly FileColumn[]; upload: Upload; hasProblems: boolean }

export function ColumnMapping({ columns, upload, hasProblems }: ColumnMappingProps) {
  // This is decided once, so that the list stays open when a choice solves the problem.
  const [isInitiallyOpen] = useState(hasProblems || columns.length <= maxOpenColumns)
  const usedCount = columns.filter(({ role }) => role !== 'not used').length

  return (
    <details class="card padded" open={isInitiallyOpen}>
      <summary>
        <b>{t('Columns')}</b>{' '}
        <span class="quiet">{t('{used} of {all} used', { used: usedCount, all: columns.length })}</span>
      </summary>
      <div class="import-columns">
        {columns.map(({ heading, role, example }, index) => (
          <label key={index} class="field">
            <span class="clip">{heading}</span>
            <select
              value={role}
              onChange={event => setColumnRole(upload, heading, event.currentTarget.value as ColumnRole)}
            >
              {role === 'understood' && <option value={role}>{t('Detected automatically')}</option>}
              {Object.entries(columnRoles).map(([option, field]) => (
                <option key={option} value={option}>
                  {capitalize(getFieldLabel(field))}
                </option>
              ))}
            </select>
            <small class="clip">{example}</small>
          </label>
        ))}
      </div>
    </details>
  )
}
