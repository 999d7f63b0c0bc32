//go:build slow

package jobcmd

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/internal/system/timer"
	"holdfast/vault/jobs"
)

func TestMissedJobTakesEveryRoute(t *testing.T) {
	calls := make(chan string, 10)
	web := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) { calls <- q.Method + " " + q.URL.Path }))
	defer web.Close()
	smtp, mails := clitest.MailServer(t)
	s := jobs.State{Name: "shop", Now: time.Now(), Timer: jobs.Timer{Schedule: jobs.Hourly(0), Since: time.Now().Add(-5 * time.Hour)}}
	s.Notify = jobs.Notify{Webhook: web.URL + "/SECRET", PingFailure: web.URL + "/SECRET/fail", Mail: []string{"anna@example.org"}, SMTP: smtp}
	if err := (Work{}).runner(&cli.App{}, jobs.OpenBook(t.TempDir())).Tell(t.Context(), s); err != nil || len(calls) != 2 {
		t.Fatal(len(calls), err)
	}
	got := strings.Join([]string{<-calls, <-calls, <-mails}, "\n")
	for _, want := range []string{"POST /SECRET\n", "GET /SECRET/fail\n", "job shop MISSED"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}
	if err := announce.JobAttention([]jobs.State{s}); err == nil || exit.Explain(err).Exit != exit.Attention {
		t.Error(err)
	}
}

func TestSchedulersWriteTheSameTimes(t *testing.T) {
	for text, want := range map[string][4]string{
		"every 20m":       {"=*-*-* *:00,20,40:00", "0,20,40 * * * * ", "<dict><key>Minute</key><integer>40<", "PT20M"},
		"sat,sun 4:05":    {"=Sun,Sat *-*-* 04:05:00", "5 4 * * 0,6 ", "Weekday</key><integer>6</integer><key>Hour</key><integer>4<", "<Sunday/><Saturday/>"},
		"monthly 2 23:00": {"=*-*-02 23:00:00", "0 23 2 * * ", "Day</key><integer>2<", "<Day>2</Day>"},
		"3:30, 15:45":     {"03:30:00\nOnCalendar=*-*-* 15:45:00", "\n45 15 * * * ", "<integer>15</integer><key>Minute</key><integer>45<", "T15:45:00"},
	} {
		at, err := jobs.ParseSchedule(text)
		if err != nil {
			t.Fatal(err)
		}
		for i, s := range timer.Schedulers() {
			files, err := s.Files(jobTimer(jobs.Job{Name: "shop", Schedule: at}, unattended.Flags{}))
			if got := files[len(files)-1].Text; err != nil || !strings.Contains(got, want[i]) {
				t.Errorf("%s for %s: %v\n%s", text, s, err, got)
			}
		}
	}
}
