package main

import (
	"strings"
	"testing"
	"time"
)

func TestCronHintHidesProxyLogins(t *testing.T) {
	for _, value := range []string{"http://anna:s3cret@proxy:3128", "anna:s3cret@proxy:3128", "socks5://s3cret@proxy:3128", "anna:s3cret://p@ss@proxy:3128"} {
		hint := timer{every: time.Hour, env: []string{"https_proxy=" + value, "PATH=/home/a@b/bin"}}.cronHint()
		if strings.Contains(hint, "s3cret") || !strings.Contains(hint, "USER:PASSWORD@proxy:3128 PATH=/home/a@b/bin") || !strings.Contains(hint, "in place of") {
			t.Errorf("%s: %s", value, hint)
		}
	}
}
