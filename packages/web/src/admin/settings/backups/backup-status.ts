import type { ApiPath, BackupStatus, HttpMethod, RouteResponse } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { ApiRequestError, apiPoll, type RequestBody, requestOnce } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'

/** Outlasts the shop's limit on testing a bucket. */
const changeTimeoutMs = 45_000

export const backupStatus = signal<BackupStatus | null>(null)

let changeCount = 0

export async function loadBackupStatus(): Promise<void> {
  const changesBefore = changeCount
  const { data } = await apiPoll('/backups')

  // A slow response must not bring back what the owner has changed since.
  if (changeCount === changesBefore) backupStatus.value = data
}

type ChangePath = '/backups/run' | '/backups/destination'

/** Sends a request that responds with the new status. @throws ApiRequestError */
export async function changeBackups<Method extends HttpMethod, Path extends ChangePath>(
  method: Method,
  path: ApiPath<Method, Path>,
  body?: RequestBody<Method, Path>,
): Promise<void> {
  const response = await requestOnce<Method, Path>(method, path, { body, timeoutMs: changeTimeoutMs })

  if (response instanceof ApiRequestError) {
    // The usual text for this reason is about an order.
    if (response.reason !== 'WRONG_STATE') throw response
    throw new ApiRequestError(response.reason, t('The shop is paused, or its bucket was just removed.'))
  }

  changeCount++
  backupStatus.value = (response as RouteResponse<HttpMethod, ChangePath>).data
}
