import '../shared/script-errors.ts'
import { render } from 'preact'
import { installLiveKeyGuard } from '../shared/live-key-guard.ts'
import { joinClassroom, subscribeToClassroom, verifyStudentOrders } from './classroom-state.ts'
import { ProjectorView, signInProjector } from './projector-view.tsx'
import { StudentView } from './student-view.tsx'

installLiveKeyGuard()

const isProjector = location.pathname.endsWith('/class')

render(isProjector ? <ProjectorView /> : <StudentView />, document.body)

if (isProjector) {
  await signInProjector()
  subscribeToClassroom()
} else {
  await joinClassroom()
  subscribeToClassroom(verifyStudentOrders)
}
