import { t } from '../../../shared/i18n.ts'
import { listingCategories } from '../../state/listing-state.ts'

/** The value of the "New category" choice. No category has a line break. */
export const newCategory = '\n'

export const CategoryOptions = () => (
  <>
    <option value="">{t('None')}</option>
    {listingCategories.value.map(category => (
      <option key={category} value={category}>
        {category}
      </option>
    ))}
    <option value={newCategory}>{t('New category…')}</option>
  </>
)
