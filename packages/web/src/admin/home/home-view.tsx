import { createTimeFormatter } from '@bazaar/contract/util/days'
import { computed } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { serverNow } from '../../shared/clock.ts'
import { dateLocale, t } from '../../shared/i18n.ts'
import { persistedSignal } from '../../shared/storage.ts'
import { alerts } from '../state/alerts.ts'
import { capitalize } from '../state/format.ts'
import { route } from '../state/router.ts'
import { isOwner, shopInfo } from '../state/shop-info.ts'
import { loadStoreInfo, storeInfo } from '../state/store-info.ts'
import { shopTimeZone, today } from '../state/time-zone.ts'
import { ButtonLink } from '../ui/button.tsx'
import { PageHeader } from '../ui/layout.tsx'
import { AlertHelp } from './alert-help.tsx'
import { getAlertKey } from './alert-wording.ts'
import { NeedsAttention } from './needs-attention.tsx'
import { NextSteps, SetupChecklist } from './setup-checklist.tsx'
import { isLive, listSetupSteps, loadSetupProgress, type SetupStep } from './setup-steps.ts'
import { TodayFigures } from './today-figures.tsx'
import { useCurrentData } from './use-current-data.ts'

const longDate = new Intl.DateTimeFormat(dateLocale, {
  weekday: 'long',
  day: 'numeric',
  month: 'long',
  timeZone: 'UTC',
})
const formatHour = computed(() => createTimeFormatter(shopTimeZone.value, 'en', { hour: 'numeric', hourCycle: 'h23' }))
const currentHour = computed(() => Number(formatHour.value(serverNow.value)))

/** Keeps the checklist in this tab between "Start setup" and the first setting that the owner saves. */
const hasStartedSetup = persistedSignal('setup', false)

export function HomeView() {
  const { itemId, action: alertKey } = route.value
  const store = storeInfo.value
  const openAlert = itemId === 'alert' ? alerts.value.find(alert => getAlertKey(alert) === alertKey) : undefined

  const isSettingUp = useIsSettingUp()
  const steps = useSetupSteps(isSettingUp)
  const isUnfinished = steps?.some(({ isDone }) => !isDone) === true
  const isBeforeLaunch = isSettingUp && store !== null && !isLive(store)

  return (
    <div class="narrow home">
      {isBeforeLaunch ? <SetupHeader steps={steps} /> : <Greeting />}
      {isBeforeLaunch && steps && <SetupChecklist steps={steps} />}
      <NeedsAttention />
      <TodayFigures />
      {!isBeforeLaunch && isUnfinished && steps && (
        <section aria-labelledby="finish-setup">
          <h2 id="finish-setup" class="heading">
            {t('Finish setting up')}
          </h2>
          <SetupChecklist steps={steps} isCompact />
        </section>
      )}
      {isOwner.value && store !== null && !isSettingUp && <NextSteps />}
      {openAlert && <AlertHelp alert={openAlert} />}
    </div>
  )
}

/** Whether the user is the owner of an online store, or has begun to open one. */
function useIsSettingUp(): boolean {
  const isRequested = route.value.itemId === 'setup'
  useEffect(() => {
    if (isRequested) hasStartedSetup.value = true
  }, [isRequested])

  const store = storeInfo.value
  if (!isOwner.value || store === null) return false

  const hasSettings = store.delivery.length > 0 || store.pages.length > 0 || Boolean(store.mail)
  return store.state !== 'none' || hasSettings || isRequested || hasStartedSetup.value
}

/** Null until the steps have loaded, and for everyone who has no checklist. */
function useSetupSteps(isSettingUp: boolean): SetupStep[] | null {
  const store = storeInfo.value
  const isTestMode = store !== null && store.state !== 'none' && store.isTest

  const loadProgress = async () => (await Promise.all([loadSetupProgress(isTestMode), loadStoreInfo()]))[0]
  const progress = useCurrentData(async () => (isSettingUp ? loadProgress() : null), [isSettingUp, isTestMode])

  return isSettingUp && store && progress ? listSetupSteps(store, progress) : null
}

function Greeting() {
  const hour = currentHour.value
  const greeting = hour < 12 ? t('Good morning') : hour < 18 ? t('Good afternoon') : t('Good evening')
  const name = shopInfo.value?.by

  const title = name === undefined ? greeting : `${greeting}, ${capitalize(name)}`
  return <PageHeader title={title} subtitle={longDate.format(new Date(today.value))} />
}

function SetupHeader({ steps }: { steps: readonly SetupStep[] | null }) {
  const done = steps?.filter(({ isDone }) => isDone).length ?? 0
  const progress = steps === null ? '' : t('{done} of {total} steps done.', { done, total: steps.length })

  return (
    <PageHeader
      title={t('Let’s open your store')}
      subtitle={`${progress} ${t('No one can pay real money until you go live.')}`}
    >
      {storeInfo.value?.state !== 'none' && <ButtonLink href="./" isExternal label={t('Preview store')} />}
    </PageHeader>
  )
}
