import { say } from '../say.ts'
import { type Contents, Stepper } from '../ui/parts.tsx'
import { available, want, wish } from './basket.ts'
import { inMoney, nameOf, type Piece } from './goods.ts'

export const Photo = ({ path, title = '' }: { path: string | undefined; title?: string }) => (
  <div class="picture" aria-hidden="true">
    {path === undefined ? <span>{title}</span> : <img src={path} alt="" loading="lazy" />}
  </div>
)

type BoughtProps = Contents<'title' | 'sum' | 'children'> & { path: string | undefined }

export const BoughtPiece = ({ path, title, sum, children }: BoughtProps) => (
  <li>
    <Photo path={path} />
    <span>
      <b>{title}</b>
      {children}
    </span>
    <span>{sum}</span>
  </li>
)

export const SumLine = ({ what, sum, isTotal = false }: { what: string; sum: number; isTotal?: boolean }) => (
  <p class={isTotal ? 'line large total' : 'line'}>
    <span>{what}</span>
    <span>{sum === 0 ? say('free') : inMoney(sum)}</span>
  </p>
)

export function Steps({ piece }: { piece: Piece }) {
  const { name, perCustomer = Infinity } = piece
  const [units, max] = [wish.value.units[name] ?? 0, Math.min(available(piece), perCustomer)]
  return (
    <Stepper class="steps" product={nameOf(piece)} units={units} max={max} onSet={units => want({ [name]: units })} />
  )
}
