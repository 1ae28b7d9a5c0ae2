import { t } from '../../shared/i18n.ts'

/** The admin doesn't know how the shop was installed, so it names no command. */
export const ShopOption = ({ text }: { text: string }) => (
  <>
    <code class="command">{text}</code>
    <p class="quiet">
      {t(
        'For the steps on your kind of server, including AWS, see <code>docs/operations/run.md#set-an-option</code> in Bazaar’s repository or installed package.',
      )}
    </p>
  </>
)
