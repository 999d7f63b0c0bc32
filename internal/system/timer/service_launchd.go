package timer

import (
	"context"
	"encoding/xml"
	"fmt"
	"strings"
)

// serviceFiles cannot express Final: launchd tells only success from failure.
func (launchd) serviceFiles(s Service) ([]File, error) {
	t := s.timer()
	var b strings.Builder
	b.WriteString(xml.Header + plistHead(t))
	if len(s.Env) > 0 {
		b.WriteString(plistEnv(t))
	}
	if s.Account != "" {
		b.WriteString("<key>UserName</key>" + plistString(s.Account))
	}
	fmt.Fprintf(&b, "<key>RunAtLoad</key><true/>\n<key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>\n"+
		"<key>ThrottleInterval</key><integer>%d</integer>\n<key>ExitTimeOut</key><integer>%d</integer>\n",
		int(restartAfter.Seconds()), int(stopWithin.Seconds()))
	b.WriteString(plistEnd(t))
	path, _, err := launchdPlace(t)
	return []File{{path, b.String()}}, err
}

func (l launchd) installService(ctx context.Context, s Service, files []File) error {
	_, domain, err := launchdPlace(s.timer())
	if err == nil {
		err = l.install(ctx, s.timer(), files)
	}
	if err == nil { // one that is loaded may have been stopped
		err = call(ctx, "launchctl", "kickstart", domain+"/"+s.Name)
	}
	return whileLoggedIn(s, err)
}

// whileLoggedIn turns the success of a user's service into ErrNotLasting, where only a login starts it.
func whileLoggedIn(s Service, err error) error {
	if err != nil || !s.User {
		return err
	}
	return fmt.Errorf("%w until you log in, and stops when you log out; an administrator can install it with --user=false", ErrNotLasting)
}

func (l launchd) removeService(ctx context.Context, s Service) error { return l.remove(ctx, s.timer()) }

func (launchd) hasService(ctx context.Context, s Service) bool { return Launchd.Has(ctx, s.timer()) }
