//go:build slow

package remote_test

import (
	"errors"
	"testing"
	"time"

	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

func TestRefusalsNameTheKindOfKey(t *testing.T) {
	const (
		atB2   = "http://s3.us-west-002.backblazeb2.com/" + remotetest.Bucket
		master = "0123456789ab"
	)
	expired := remotetest.Refusal(400, "ExpiredToken", "The provided token has expired.")
	malformed := remotetest.Refusal(403, "InvalidAccessKeyId", "Malformed Access Key Id")
	for name, c := range map[string]struct {
		address, id, token string
		front              remotetest.Front
		want               error
	}{
		"an expired token":              {served, "a", "t", expired, remote.ErrSession},
		"a token to refresh":            {served, "a", "t", remotetest.Refusal(400, "TokenRefreshRequired", ""), remote.ErrSession},
		"a token of another key":        {served, "a", "t", remotetest.Refusal(400, "InvalidToken", ""), remote.ErrSession},
		"a forgotten temporary key":     {served, "a", "t", remotetest.Refusal(403, "InvalidAccessKeyId", ""), remote.ErrSession},
		"a session without a right":     {served, "a", "t", remotetest.Refusal(403, "AccessDenied", ""), remote.ErrRefused},
		"a temporary key without token": {served, "a", "", expired, remote.ErrRefused},
		"the master key":                {atB2, master, "", malformed, remote.ErrMasterKey},
		"its long form":                 {atB2, "002" + master + "0000000000", "", malformed, remote.ErrMasterKey},
		"an application key":            {atB2, "002" + master + "0000000001", "", malformed, remote.ErrRefused},
		"such an ID elsewhere":          {served, master, "", malformed, remote.ErrRefused},
		"the master key at a proxy":     {atB2, master, "", remotetest.WebPage(403), remote.ErrRefused},
	} {
		s := newServer(t)
		s.SetFront(c.front)
		at, err := remote.ParseAddress(c.address)
		must(t, err)
		conn, err := s.Open(at, remote.Credentials{AccessKey: c.id, SecretKey: "secret", Token: c.token}, remote.Options{Now: time.Now, Locked: true})
		must(t, err)
		ctx, v, until := t.Context(), remote.Version{Name: "a", ID: "1"}, time.Now().Add(time.Hour)
		_, unsent := conn.Put(ctx, v.Name, []byte("x"), until)
		_, unlisted := names(ctx, conn)
		_, unread := remote.Read(ctx, conn, v, 1)
		_, unasked := conn.LockedUntil(ctx, v)
		for i, err := range []error{unsent, unlisted, unread, unasked, conn.Lock(ctx, v, until), conn.Delete(ctx, v)} {
			namesMasterKeyRightly := errors.Is(err, remote.ErrMasterKey) == (c.want == remote.ErrMasterKey)
			isRefusedRightly := errors.Is(err, remote.ErrRefused) == (c.want != remote.ErrSession)
			if !errors.Is(err, c.want) || !namesMasterKeyRightly || !isRefusedRightly || !remote.IsGeneral(err) {
				t.Errorf("%s, request %d: %v", name, i, err)
			}
		}
		must(t, conn.Close())
	}
}
