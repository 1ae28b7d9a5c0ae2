import { defaultAccentColor } from '@bazaar/contract/store/color'
import { t } from '../../../shared/i18n.ts'
import { Input } from '../../../shared/ui/components.tsx'
import { Toggle } from '../../ui/fields.tsx'
import { Icon } from '../../ui/icon.tsx'
import { Card } from '../../ui/layout.tsx'
import { SelectField } from '../form/controls.tsx'
import { fieldErrors, getFormValues, setDraft } from '../form/drafts.ts'
import { parseColor, settingInfo } from '../form/form-values.ts'
import { ImageSetting } from '../form/image-setting.tsx'
import type { SectionProps } from '../form/store-settings.ts'
import { HeaderPreview } from './header-preview.tsx'

const swatches = [
  { name: t('Rust'), color: '#b4432a' },
  { name: t('Green'), color: '#0a6b4f' },
  { name: t('Blue'), color: '#2551c4' },
  { name: t('Plum'), color: '#8a3a82' },
  { name: t('Black'), color: defaultAccentColor },
]

export function BrandingCard({ store }: SectionProps) {
  const { logo, header } = store
  const { showsName, appearance, photoFit } = getFormValues(store)

  return (
    <Card title={t('Branding')}>
      <ImageSetting kind="logo" url={logo}>
        {logo ? (
          <img class="logo" src={logo} alt={t('Your logo')} />
        ) : (
          <span class="image logo">
            <Icon name="image" />
          </span>
        )}
        <span class="grow">
          <b>{t('Logo')}</b>
          <small>{t('For your store, emails, and packing slips.')}</small>
        </span>
      </ImageSetting>
      {logo && (
        <Toggle
          label={settingInfo.showsName.label}
          checked={showsName}
          onChange={isOn => setDraft('showsName', isOn)}
        />
      )}
      <AccentPicker store={store} />
      <SelectField
        label={settingInfo.appearance.label}
        hint={t('Automatic follows each customer’s device, and outlines your logo to keep it visible.')}
        options={[
          ['auto', t('Automatic')],
          ['light', t('Light')],
          ['dark', t('Dark')],
        ]}
        value={appearance}
        onChange={choice => setDraft('appearance', choice as typeof appearance)}
      />
      <HeaderPreview store={store} />
      <SelectField
        label={settingInfo.photoFit.label}
        hint={t('Filling crops the edges. A product’s own page always shows the whole photo.')}
        options={[
          ['fill', t('Fill the tiles')],
          ['whole', t('Show them whole')],
        ]}
        value={photoFit}
        onChange={choice => setDraft('photoFit', choice as typeof photoFit)}
      />
      <ImageSetting kind="header" url={header?.url}>
        <span class="grow">
          <b>{t('Header image')}</b> <span class="quiet">{t('(optional)')}</span>
          <small>{t('For your home page and emails. It’s cropped to a wide strip.')}</small>
        </span>
      </ImageSetting>
      {header && (
        <img
          class="header-image"
          src={header.url}
          width={header.width}
          height={header.height}
          alt={t('Header image')}
        />
      )}
    </Card>
  )
}

function AccentPicker({ store }: SectionProps) {
  const text = getFormValues(store).accentColor
  const color = parseColor(text.trim() || defaultAccentColor)
  const error = fieldErrors.value.accentColor

  return (
    <fieldset class="accent-picker">
      <legend>{settingInfo.accentColor.label}</legend>
      <div class="row wrap">
        {swatches.map(swatch => (
          <input
            key={swatch.color}
            class="swatch"
            type="radio"
            name="accent"
            aria-label={swatch.name}
            style={{ background: swatch.color }}
            checked={swatch.color === color}
            onChange={() => setDraft('accentColor', swatch.color.toUpperCase())}
          />
        ))}
        <Input
          class="color-code"
          aria-label={t('Color code')}
          aria-invalid={error ? true : undefined}
          placeholder={defaultAccentColor.toUpperCase()}
          value={text}
          onValueChange={code => setDraft('accentColor', code)}
        />
      </div>
      {error ? (
        <small class="error" role="alert">
          {error}
        </small>
      ) : (
        <small>{t('We adjust the shade to keep text readable in light and dark mode.')}</small>
      )}
    </fieldset>
  )
}
