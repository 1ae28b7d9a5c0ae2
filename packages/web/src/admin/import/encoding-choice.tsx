import { EncodingError } from '@bazaar/products'
import { t } from '../../shared/i18n.ts'
import { Notice } from '../ui/layout.tsx'
import { setEncoding, type Upload } from './upload.ts'

const getEncodingLabels = (): Record<string, string> => ({
  'utf-8': 'Unicode',
  'utf-16': 'Unicode',
  'windows-1252': t('Western European'),
  macintosh: 'Mac Roman',
  'windows-1250': t('Central European'),
  'windows-1257': t('Baltic'),
  'windows-1251': t('Cyrillic'),
  'windows-1253': t('Greek'),
  'windows-1254': t('Turkish'),
  'windows-1255': t('Hebrew'),
  'windows-1256': t('Arabic'),
  cp874: t('Thai'),
  cp932: t('Japanese'),
  cp949: t('Korean'),
  gb18030: t('Simplified Chinese'),
  big5: t('Traditional Chinese'),
})

/** Lets the user correct the guessed encoding. A file that was read as UTF-8 needs no choice. */
export function EncodingChoice({ upload, sample }: { upload: Upload; sample: string | null }) {
  const { contents } = upload
  const encoding = upload.encoding ?? (contents instanceof Error ? 'utf-8' : contents.encoding)
  if (encoding === 'utf-8' && upload.encoding === undefined && !(contents instanceof EncodingError)) return null

  const labels = getEncodingLabels()
  return (
    <Notice isNeutral>
      {sample !== null && <p>{t('If {title} looks wrong, choose another encoding.', { title: sample })}</p>}
      <label class="field import-encoding">
        <span>{t('Encoding')}</span>
        <select value={encoding} onChange={event => void setEncoding(upload, event.currentTarget.value)}>
          {!(encoding in labels) && <option>{encoding}</option>}
          {Object.entries(labels).map(([name, label]) => (
            <option key={name} value={name}>
              {label} ({name})
            </option>
          ))}
        </select>
      </label>
    </Notice>
  )
}
