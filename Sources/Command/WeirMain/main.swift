import WeirCommand
import WeirHost

CommandLineTool.runProcess(SystemProcess.arguments)
