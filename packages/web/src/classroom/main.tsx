import { render } from 'preact'
import { joinClassroom, subscribeToClassroom, verifyStudentOrders } from './classroom-state.ts'
import { ProjectorView, signInProjector } from './projector-view.tsx'
import { StudentView } from './student-view.tsx'

const isWall = location.pathname.endsWith('/class')

render(isWall ? <ProjectorView /> : <StudentView />, document.body)

if (isWall) {
  await signInProjector()
  subscribeToClassroom()
} else {
  await joinClassroom()
  subscribeToClassroom(verifyStudentOrders)
}
