package typed

import (
	"errors"
	"testing"
	"time"
)

func TestTimesOfDay(t *testing.T) {
	for text, want := range map[string]int{
		"07:00": 420, "7:00": 420, "7:00:00": 420, "７：００": 420, "7am": 420, "7:30\u202fPM": 1170, "12 a.m.": 0, "12:05pm": 725, "24:00": 0,
		"": -1, "7": -1, "25:00": -1, "24:01": -1, "7:0": -1, "7:00:30": -1, "13pm": -1,
	} {
		if got, err := ParseClock(text); (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("%q: %d, %v", text, got, err)
		}
	}
	now := time.Date(2027, 3, 2, 12, 0, 0, 0, time.UTC)
	if got, err := ParseMoment("yesterday 6:30 pm", now); err != nil || !got.Equal(now.Add(-1050*time.Minute)) {
		t.Error(got, err)
	}
}

func TestYearsOfAPromiseReachTheirAnniversary(t *testing.T) {
	for now := time.Date(2027, 1, 1, 9, 0, 0, 0, time.UTC); now.Year() < 2032; now = now.AddDate(0, 0, 1) {
		for _, text := range []string{"7y", "7 years", "6y12mo", "84mo"} {
			plain, _ := ParseMoment(text, now)
			if got, err := ParseLeast(text, now); err != nil || got.Before(now.AddDate(7, 0, 0)) || got.Before(plain) || got.After(plain.Add(2*day)) {
				t.Fatalf("%s from %v: %v, %v", text, now, got, err)
			}
		}
		if got, _ := ParseLeast("2555d", now); !got.Equal(now.Add(2555 * day)) {
			t.Fatalf("days from %v: %v", now, got)
		}
	}
}

func TestSecretBehindItsName(t *testing.T) {
	for text, want := range map[string]string{
		" a/b+c=\u200b\n": "a/b+c=", "OTHER=a": "OTHER=a", `"a"`: `"a"`, "KEY=a/b=": "a/b=", "export ID=1\nexport KEY='a b'\n": "a b",
		"[default]\nkey\u00a0= a\n": "a", "$env:KEY = 'a'": "a", "set KEY=a": "a", "{\n \"Key\": \"a\",\n}": "a", "KEY=": "",
	} {
		if got, err := Secret([]byte(text), "KEY"); err != nil || got != want {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	if _, err := Secret([]byte("key=a\nkey=b"), "KEY"); !errors.Is(err, ErrSecrets) {
		t.Error(err)
	}
}

func FuzzClockAndSecret(f *testing.F) {
	f.Add("7:30 pm")
	f.Add("export KEY='a'")
	f.Fuzz(func(t *testing.T, text string) {
		if n, err := ParseClock(text); err == nil && (n < 0 || n >= 24*60) {
			t.Errorf("%q is minute %d", text, n)
		}
		if secret, _ := Secret([]byte(text), "KEY"); len(secret) > 3*len(text) {
			t.Errorf("%q has the secret %q", text, secret)
		}
	})
}
