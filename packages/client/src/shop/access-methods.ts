import type {
  CreateTokenRequest,
  InvitationRequest,
  NewInvitation,
  NewSession,
  NewToken,
  RotateTokenRequest,
  SessionList,
  SignInRequest,
  TokenSummary,
} from '@bazaar/contract'
import type { CallOptions } from '../transport/request-options.ts'
import { encodeSegment } from './arguments.ts'
import { MethodGroup } from './method-group.ts'

/** Tokens for integrations, and sign-in for staff. */
export abstract class AccessMethods extends MethodGroup {
  /** `GET /tokens`: the tokens' names and permissions, without their secrets. */
  listTokens(options?: CallOptions): Promise<TokenSummary[]> {
    return this.apiCaller.data('GET', '/tokens', options)
  }

  /** `POST /tokens`: creates a token. Only this result has its secret. */
  addToken(token: CreateTokenRequest, options?: CallOptions): Promise<NewToken> {
    return this.apiCaller.data('POST', '/tokens', options, { body: token })
  }

  /** `POST /tokens/:name/renew`: replaces a token. The old one ends now, or after `keepOldFor` seconds. */
  async renewToken(name: string, renewal: RotateTokenRequest = {}, options?: CallOptions): Promise<NewToken> {
    return this.apiCaller.data('POST', `/tokens/${encodeSegment('name', name)}/renew`, options, { body: renewal })
  }

  /** `DELETE /tokens/:name`: removes a token, and ends its sessions. */
  async removeToken(name: string, options?: CallOptions): Promise<void> {
    await this.apiCaller.call('DELETE', `/tokens/${encodeSegment('name', name)}`, options)
  }

  /** `POST /invitations`: creates the code for a sign-in link. Without `name`, it signs in as the owner. */
  createInvitation(invitation: InvitationRequest, options?: CallOptions): Promise<NewInvitation> {
    return this.apiCaller.data('POST', '/invitations', options, { body: invitation })
  }

  /** `POST /sessions`: exchanges an invitation's code for a session's token. */
  signIn(request: SignInRequest, options?: CallOptions): Promise<NewSession> {
    return this.apiCaller.data('POST', '/sessions', options, { body: request, isRepeatable: true })
  }

  /** `GET /sessions`: the sessions in `data`, and the unused `invitations`. */
  listSessions(options?: CallOptions): Promise<SessionList> {
    return this.apiCaller.get('/sessions', options)
  }

  /** `DELETE /sessions/:id`: ends a session. A session can end itself with the ID `this`. */
  async signOut(id: string, options?: CallOptions): Promise<void> {
    await this.apiCaller.call('DELETE', `/sessions/${encodeSegment('id', id)}`, options)
  }
}
