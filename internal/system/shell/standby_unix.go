//go:build unix

package shell

import (
	"context"
	"fmt"
	"os"
	"os/exec"
)

// standbyScript runs the hook when its input ends without the line "done". Other lines name the process to
// kill first, or 0. The hook is in a variable, since other users can read a command line.
const standbyScript = `trap '' HUP INT QUIT TERM
hook=$HOLDFAST_UNDO pid=0
unset HOLDFAST_UNDO
while read -r line; do [ "$line" = done ] && exit; pid=$line; done
[ "$pid" = 0 ] || { kill -s KILL -- "-$pid" || kill -s KILL "$pid"; } 2>/dev/null
trap - HUP INT QUIT TERM
(eval "$hook") </dev/null 2>&1 | { command -p cat >&2 || command -p cat >/dev/null; }`

// standby is a shell that waits for the death of this process. The zero value does nothing.
type standby struct {
	cmd *exec.Cmd
	in  *os.File
}

// startStandby returns the zero value if no shell can be started. The hooks then fail with the reason.
func startStandby(h Hook) standby {
	c := inHookShell(context.Background(), standbyScript)
	c.Env = append(h.environment(), "HOLDFAST_UNDO="+h.script())
	c.Dir, c.Stderr = h.Dir, os.Stderr
	in, err := startDetached(c)
	if err != nil {
		return standby{}
	}
	return standby{c, in}
}

func (s *standby) killFirst(pid int) {
	if s.cmd != nil {
		_, _ = fmt.Fprintln(s.in, pid) // it may have been killed
	}
}

// dismiss ends the standby without running the hook.
func (s *standby) dismiss() {
	if s.cmd != nil {
		_, _ = s.in.WriteString("done\n") // it may have been killed
		_, _ = s.in.Close(), s.cmd.Wait()
		s.cmd = nil
	}
}

// leave makes a standby that was not dismissed run the hook.
func (s *standby) leave() {
	if s.cmd != nil {
		_, _ = s.in.Close(), s.cmd.Process.Release()
		s.cmd = nil
	}
}
