package main

import (
	"errors"
	"fmt"
	"html"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/unicode"

	"holdfast/vault/jobs"
)

// taskXML turns off the defaults by which Windows skips a task on battery and ends it after three days.
const taskXML = `<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <Triggers><CalendarTrigger>%s</CalendarTrigger></Triggers>
  <Principals><Principal id="Author"><LogonType>%s</LogonType></Principal></Principals>
  <Settings>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <StartWhenAvailable>true</StartWhenAvailable>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
  </Settings>
  <Actions Context="Author"><Exec><Command>"%s"</Command></Exec></Actions>
</Task>
`

// taskFiles returns a script and the Windows task that starts it: a task cannot set variables.
func taskFiles(t timer) ([]timerFile, error) {
	script := "@echo off\nchcp 65001 >nul\n"
	for _, v := range t.env {
		script += `set "` + strings.ReplaceAll(v, `"`, "") + "\"\n"
	}
	script += `"` + strings.Join(t.args, `" "`) + `" >"` + ownTimerFile(t, ".log") + "\" 2>&1\n"
	logon := "S4U"
	if t.user {
		logon = "InteractiveToken"
	}
	return []timerFile{
		{ownTimerFile(t, ".cmd"), strings.ReplaceAll(script, "%", "%%")},
		{ownTimerFile(t, ".xml"), fmt.Sprintf(taskXML, taskTrigger(t.at), logon, html.EscapeString(ownTimerFile(t, ".cmd")))},
	}, nil
}

func taskTrigger(s jobs.Schedule) string {
	text := fmt.Sprintf("<StartBoundary>2020-01-01T%02d:%02d:00</StartBoundary>", s.Hours[0], s.Minutes[0])
	if daily := len(s.Hours) * len(s.Minutes); daily > 1 {
		text += fmt.Sprintf("<Repetition><Interval>PT%dM</Interval><Duration>P1D</Duration></Repetition>", 24*60/daily)
	}
	switch {
	case s.Weekdays != nil:
		text += "<ScheduleByWeek><WeeksInterval>1</WeeksInterval><DaysOfWeek>"
		for _, d := range s.Weekdays {
			text += "<" + time.Weekday(d).String() + "/>"
		}
		return text + "</DaysOfWeek></ScheduleByWeek>"
	case s.Days != nil:
		text += fmt.Sprintf("<ScheduleByMonth><DaysOfMonth><Day>%d</Day></DaysOfMonth><Months>", s.Days[0])
		for m := time.January; m <= time.December; m++ {
			text += "<" + m.String() + "/>"
		}
		return text + "</Months></ScheduleByMonth>"
	}
	return text + "<ScheduleByDay><DaysInterval>1</DaysInterval></ScheduleByDay>"
}

func installTask(c *cobra.Command, t timer) error {
	files, err := taskFiles(t)
	if err != nil {
		return err
	}
	files[0].text = strings.ReplaceAll(files[0].text, "\n", "\r\n")
	if files[1].text, err = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(files[1].text); err != nil {
		return err
	}
	if err := writeTimerFiles(files); err != nil {
		return err
	}
	_, err = systemTool(c, "", "schtasks", "/Create", "/F", "/TN", t.unit, "/XML", files[1].path)
	return err
}

func removeTask(c *cobra.Command, t timer) error {
	if _, unknown := systemTool(c, "", "schtasks", "/Query", "/TN", t.unit); unknown == nil {
		if _, err := systemTool(c, "", "schtasks", "/Delete", "/F", "/TN", t.unit); err != nil {
			return err
		}
	}
	return errors.Join(os.RemoveAll(ownTimerFile(t, ".cmd")), os.RemoveAll(ownTimerFile(t, ".xml")))
}
