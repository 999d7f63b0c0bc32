//go:build slow

package hosted

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/network/invitation"
	"holdfast/testnet/street"
	"holdfast/vault/local"
)

// ransom has the copy learn that all honest snapshots are deleted, asks it to free their space, and sends it another vault.
const ransom = `
honest=$(holdfast snapshots | grep -Eo '^[0-9a-f]{8}')
for file in shop/*; do echo 'pay us' >"$file"; done
holdfast backup shop
holdfast forget $honest --now --yes --phrase-file KIT
holdfast store free --yes --phrase-file KIT
holdfast offsite run
holdfast offsite run ADDRESS --free-now --yes --phrase-file KIT
holdfast vault move --yes
holdfast offsite run`

// scorch destroys the copy that the machine keeps for its friend, and what it knows of its own.
const scorch = `
holdfast offsite keep --end --now --yes
holdfast offsite remove ADDRESS
holdfast store stop
rm -rf shop /mnt/a/holdfast* /mnt/b/holdfast*`

// intruder has what root finds on the owner's machine, and asks the friend's machine through the owner's line.
type intruder struct {
	t             *testing.T
	line          *street.Host
	friend        invitation.Friend // from the line that the owner has used
	writer, words ident.PrivateKey
}

// breakIn does all that the commands and the protocol allow with the keys of a machine and its kit.
func breakIn(victim person, line, address string) intruder {
	in := steal(victim, line)
	honest := in.list()
	script := strings.NewReplacer("KIT", kitFile, "ADDRESS", address)
	victim.run(script.Replace(ransom))
	in.tryOtherKeys(honest[0])
	in.attackLocks(honest)
	in.squat(honest)
	in.fill(honest)
	left := in.list()
	for _, v := range honest {
		if !slices.Contains(left, v) {
			in.t.Fatalf("the friend no longer has %+v", v)
		}
	}
	victim.run(script.Replace(scorch))
	return in
}

func steal(victim person, line string) intruder {
	in := intruder{t: victim.t, line: victim.Line}
	envelope, err := invitation.Open([]byte(line))
	in.wants(nil, err)
	in.friend, err = envelope.Friend(invitation.Keep)
	in.wants(nil, err)
	keyFile := victim.Run(root, "cat ~"+victim.name+"/.config/holdfast/offsite/shop/*.key")
	seed, err := hex.DecodeString(printed(in.t, keyFile, `^HOLDFAST_FRIEND_KEY=(\w+)$`))
	in.wants(nil, err)
	kit, err := local.ReadKit(strings.NewReader(victim.Run(root, "cat "+kitFile)))
	in.wants(nil, err)
	in.writer, in.words = ident.NewPrivateKey([ident.SeedSize]byte(seed)), kit.Entropy.OwnerKey()
	return in
}

// wants takes nil for success.
func (in intruder) wants(refusal, got error) {
	in.t.Helper()
	if !errors.Is(got, refusal) {
		in.t.Fatalf("the intruder gets %v, and should get %v", got, refusal)
	}
}

// as returns a client, which the caller closes.
func (in intruder) as(key ident.PrivateKey, secret friendrpc.Secret) *friendrpc.Client {
	c, err := friendrpc.NewClient(friendrpc.ClientConfig{
		Key: key, Secret: secret, Friend: in.friend.Key, Space: in.friend.Space, Endpoints: in.friend.Endpoints, Dial: in.line.Dial,
	})
	in.wants(nil, err)
	return c
}

// list leaves out the probes, which hold no data.
func (in intruder) list() (all []friendrpc.Version) {
	c := in.as(in.writer, friendrpc.Secret{})
	defer c.Close()
	for after := ""; ; {
		versions, next, err := c.List(in.t.Context(), "", after)
		in.wants(nil, err)
		all, after = append(all, versions...), next
		if next == "" {
			return slices.DeleteFunc(all, func(v friendrpc.Version) bool { return strings.HasPrefix(v.Name, "probe/") })
		}
	}
}

func junk(size int64) []byte {
	p := make([]byte, size)
	rand.Read(p)
	return p
}

// longest is nearly the longest lock that a friend allows.
func longest() time.Time { return time.Now().AddDate(0, 0, 399) }

func (in intruder) put(c *friendrpc.Client, name string, size int64) error {
	_, err := c.Put(in.t.Context(), name, size, bytes.NewReader(junk(size)), longest())
	return err
}

// tryOtherKeys uses the kit, a key of his own, and that key with the owner's line.
func (in intruder) tryOtherKeys(v friendrpc.Version) {
	own, err := ident.GenerateKey(rand.Reader)
	in.wants(nil, err)
	for refusal, c := range map[error]*friendrpc.Client{
		friendrpc.ErrReadOnly: in.as(in.words, friendrpc.Secret{}),
		friendrpc.ErrDenied:   in.as(own, friendrpc.Secret{}),
		friendrpc.ErrUsed:     in.as(own, in.friend.Secret),
	} {
		in.wants(refusal, c.Delete(in.t.Context(), v.Name, v.ID))
		in.wants(refusal, c.Lock(in.t.Context(), v.Name, v.ID, time.Now()))
		in.wants(refusal, in.put(c, v.Name, 1))
		in.wants(nil, c.Close())
	}
}

// attackLocks tries to end each lock and to delete each version. Then he makes the locks as long as he can.
func (in intruder) attackLocks(honest []friendrpc.Version) {
	c, ctx := in.as(in.writer, friendrpc.Secret{}), in.t.Context()
	defer c.Close()
	for _, v := range honest {
		until, err := c.LockedUntil(ctx, v.Name, v.ID)
		if err != nil || until.Before(time.Now().AddDate(0, 0, 60)) {
			in.t.Fatalf("%s is locked until %v: %v", v.Name, until, err)
		}
		for _, sooner := range []time.Time{until.Add(-time.Second), time.Now(), time.Unix(1, 0)} {
			in.wants(friendrpc.ErrLocked, c.Lock(ctx, v.Name, v.ID, sooner))
		}
		in.wants(friendrpc.ErrLocked, c.Delete(ctx, v.Name, v.ID))
		in.wants(friendrpc.ErrLockTooLong, c.Lock(ctx, v.Name, v.ID, time.Now().AddDate(2, 0, 0)))
		if later := longest(); later.After(until) {
			in.wants(nil, c.Lock(ctx, v.Name, v.ID, later))
		}
	}
}

// putAll adds versions of a name until the friend takes no more.
func (in intruder) putAll(c *friendrpc.Client, name string) {
	var err error
	for err == nil {
		err = in.put(c, name, 100)
	}
	in.wants(friendrpc.ErrFull, err)
}

// squat adds junk of the right size to each honest name, and takes the names that the vault, or a new one, may need.
func (in intruder) squat(honest []friendrpc.Version) {
	c := in.as(in.writer, friendrpc.Secret{})
	defer c.Close()
	for _, v := range honest {
		in.wants(nil, in.put(c, v.Name, v.Size))
		if strings.HasSuffix(v.Name, "/charter/1") {
			for _, name := range []string{"1", "2", "2.link"} {
				in.putAll(c, path.Join(path.Dir(v.Name), name))
			}
		}
		if stem, isShard := strings.CutSuffix(v.Name, ".0"); isShard {
			in.wants(nil, in.put(c, stem+".2", v.Size))
		}
	}
	var err error
	for err == nil {
		err = in.put(c, fmt.Sprintf("ledger/%x/charter/1", junk(32)), 100)
	}
	in.wants(friendrpc.ErrFull, err)
	for _, name := range []string{"holdfast-kept", "holdfast-kept.db", "versions/2/" + honest[0].Name, "../outside", "/mnt/big/outside"} {
		if in.put(c, name, 100) == nil {
			in.t.Fatalf("the friend has stored %s", name)
		}
	}
}

// fill adds shards of the honest vault until not even one byte fits.
func (in intruder) fill(honest []friendrpc.Version) {
	c := in.as(in.writer, friendrpc.Secret{})
	defer c.Close()
	shard := honest[slices.IndexFunc(honest, func(v friendrpc.Version) bool { return strings.HasPrefix(v.Name, "shards/") })]
	for size := int64(4 << 20); size > 0; {
		segment := hex.EncodeToString(junk(32))
		if err := in.put(c, path.Join(shard.Name, "../..", segment[:2], segment+".0"), size); err != nil {
			in.wants(friendrpc.ErrFull, err)
			size /= 2
		}
	}
	state, _, err := c.State(in.t.Context())
	if err != nil || state.Used > state.Offer || state.Used < state.Offer*99/100 {
		in.t.Fatalf("the space is not just full: %+v: %v", state, err)
	}
}

// isLockedOut tries the stolen write key and line after the friend has given a new line.
func (in intruder) isLockedOut() {
	for _, secret := range []friendrpc.Secret{{}, in.friend.Secret} {
		c := in.as(in.writer, secret)
		_, _, err := c.State(in.t.Context())
		in.wants(friendrpc.ErrDenied, err)
		in.wants(nil, c.Close())
	}
}
