import { followsEuRules } from '@bazaar/contract/store/region'
import { t } from '../../../shared/i18n.ts'
import { limitLength } from '../../../shared/ui/length-limit.ts'
import { Field } from '../../ui/fields.tsx'
import { Card } from '../../ui/layout.tsx'
import { SelectField, TextSetting } from '../form/controls.tsx'
import { getFormValues, setDraft } from '../form/drafts.ts'
import { settingInfo } from '../form/form-values.ts'
import { ImageSetting } from '../form/image-setting.tsx'
import type { SectionProps } from '../form/store-settings.ts'

export const EuRulesCard = ({ store }: SectionProps) => (
  <Card title={t('Selling in the EU')}>
    <SelectField
      label={settingInfo.euRules.label}
      hint={t('Automatic shows them if you sell in a European currency, or ship to the EU or EEA.')}
      options={[
        ['', followsEuRules({ ...store, euRules: null }) ? t('Automatic (shown)') : t('Automatic (hidden)')],
        ['true', t('Always show')],
        ['false', t('Never show')],
      ]}
      value={getFormValues(store).euRules}
      onChange={choice => setDraft('euRules', choice)}
    />
  </Card>
)

export const BusinessDetailsCard = ({ store, hasManufacturer }: SectionProps & { hasManufacturer: boolean }) => (
  <Card title={t('Business details')}>
    {hasManufacturer && (
      <Field
        label={settingInfo.manufacturer.label}
        hint={t(
          'Name, postal address, and email. Shown for every product that doesn’t name its own manufacturer. The EU requires this for goods.',
        )}
      >
        <textarea
          rows={4}
          {...limitLength(500)}
          value={getFormValues(store).manufacturer}
          onInput={event => setDraft('manufacturer', event.currentTarget.value)}
        />
      </Field>
    )}
    <TextSetting
      store={store}
      name="publicEmail"
      type="email"
      placeholder={store.contactEmail ?? undefined}
      hint={t('Leave this empty to show your contact email.')}
    />
  </Card>
)

export const GuaranteeCard = ({ store: { guarantee } }: SectionProps) => (
  <Card title={t('Legal guarantee')}>
    <p class="quiet">
      {t(
        'If you sell goods to consumers in the EU, you must show the EU’s official notice on the legal guarantee before they order (Regulation 2025/1960). Get it from the European Commission in your customers’ language, and upload it as an image.',
      )}
    </p>
    <ImageSetting kind="guarantee" url={guarantee?.url}>
      {guarantee && <img class="guarantee-image" src={guarantee.url} alt={t('Your guarantee notice')} />}
      <span class="grow">
        <b>{t('Guarantee notice')}</b>
        <small>{guarantee ? t('Shown in the cart, before the order button.') : t('Not added yet')}</small>
      </span>
    </ImageSetting>
  </Card>
)
