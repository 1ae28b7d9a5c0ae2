import { render } from 'preact'
import { askAgain, followLesson, join } from './lesson.ts'
import { Phone } from './phone.tsx'
import { enterWall, Wall } from './wall.tsx'

const isWall = location.pathname.endsWith('/class')

render(isWall ? <Wall /> : <Phone />, document.body)

if (isWall) {
  await enterWall()
  followLesson()
} else {
  await join()
  followLesson(askAgain)
}
