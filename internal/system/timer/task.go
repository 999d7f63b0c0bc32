package timer

import (
	"context"
	"errors"
	"fmt"
	"html"
	"strings"

	"golang.org/x/text/encoding/unicode"

	"holdfast/internal/lazy"
)

// tasks is the Task Scheduler of Windows.
type tasks struct{}

// mostTriggers is the limit of a task's schema.
const mostTriggers = 48

// taskXML turns off the defaults by which Windows skips a task on battery and ends it after three days.
const taskXML = `<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <Triggers>
    %s
  </Triggers>
  <Principals><Principal id="Author"><LogonType>%s</LogonType></Principal></Principals>
  <Settings>
    <MultipleInstancesPolicy>IgnoreNew</MultipleInstancesPolicy>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <StartWhenAvailable>true</StartWhenAvailable>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
  </Settings>
  <Actions Context="Author"><Exec>%s</Exec></Actions>
</Task>
`

// files returns a script and the task that starts it: a task cannot set variables.
func (tasks) files(t Timer) ([]File, error) {
	if t.hasLineBreak() {
		return nil, fmt.Errorf("%w: a command, path or variable has a line break; put a command of several lines into a .cmd file", ErrInexpressible)
	}
	triggers, err := taskTriggers(t.calendar(), t.Now)
	if err != nil {
		return nil, err
	}
	return []File{{t.ownFile(".cmd"), taskScript(t)}, taskFile(t, strings.Join(triggers, "\n    "))}, nil
}

// taskFile returns the task that starts a timer's script without a window. The machine's tasks have no desktop. A user's
// run on the desktop, so they get a console that is not shown. Its host quotes the command anew and cmd reads that
// differently, so the script is named from within its folder; but cmd cannot start in a folder of the network.
func taskFile(t Timer, triggers string) File {
	script := html.EscapeString(t.ownFile(".cmd"))
	logon, action := "S4U", `<Command>"`+script+`"</Command>`
	if t.User {
		where := `.\` + t.Name + ".cmd</Arguments><WorkingDirectory>" + html.EscapeString(t.Dir) + "</WorkingDirectory>"
		if strings.HasPrefix(t.Dir, `\\`) {
			where = `call "` + script + `"</Arguments>`
		}
		logon, action = "InteractiveToken", `<Command>%SystemRoot%\System32\conhost.exe</Command><Arguments>--headless cmd.exe /d /c `+where
	}
	return File{t.ownFile(".xml"), fmt.Sprintf(taskXML, triggers, logon, action)}
}

func batchEnv(t Timer) (lines string) {
	for _, v := range t.Env {
		lines += `set "` + strings.ReplaceAll(v, `"`, "") + "\"\n"
	}
	return lines
}

func taskScript(t Timer) string {
	script, log := "@echo off\nchcp 65001 >nul\n"+batchEnv(t), `"`+t.ownFile(".log")+`" 2>&1`
	literal := strings.NewReplacer("%", "%%").Replace
	script = literal(script + batchWords(t.Args) + " >" + log + "\n")
	if t.Cleanup != nil {
		script += "set code=%errorlevel%\n" + literal(batchWords(t.Cleanup)+" >>"+log) + "\nexit /b %code%\n"
	}
	return script
}

var (
	beforeQuote = lazy.Regexp(`(\\*)("|$)`)
	cmdSpecial  = lazy.Regexp(`["^&|<>()]`)
)

// batchWords quotes for both readers of a command line: cmd, and then the program. They disagree on which
// quotes of a word with inner ones count, so cmd is kept from seeing any of these.
func batchWords(args []string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = `"` + strings.ReplaceAll(beforeQuote().ReplaceAllString(arg, "$1$1$2"), `"`, `\"`) + `"`
		if strings.Contains(arg, `"`) {
			words[i] = cmdSpecial().ReplaceAllString(words[i], "^$0")
		}
	}
	return strings.Join(words, " ")
}

func (tasks) install(ctx context.Context, t Timer, files []File) (err error) {
	isNew := !exists(files[1].Path)
	files[0].Text = strings.ReplaceAll(files[0].Text, "\n", "\r\n")
	if files[1].Text, err = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(files[1].Text); err != nil {
		return err
	}
	if err = write(0o700, files...); err == nil {
		err = call(ctx, "schtasks", "/Create", "/F", "/TN", t.Name, "/XML", files[1].Path)
	}
	if err != nil && isNew {
		return errors.Join(err, removeFiles(files[0].Path, files[1].Path))
	}
	return err
}

func (tasks) remove(ctx context.Context, t Timer) error {
	if call(ctx, "schtasks", "/Query", "/TN", t.Name) == nil {
		if err := call(ctx, "schtasks", "/Delete", "/F", "/TN", t.Name); err != nil {
			return err
		}
	}
	return removeFiles(t.ownFile(".cmd"), t.ownFile(".xml"))
}

func (tasks) names(_ context.Context, t Timer) []string { return namesIn(t.Dir, ".xml") }
