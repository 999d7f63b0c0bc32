package accesskeys

import (
	"errors"
	"strings"
	"testing"

	"holdfast/snapshot/dblog"
)

func keyWith(t *testing.T, name string, rights ...string) Key {
	t.Helper()
	k := Generate(name)
	for _, text := range rights {
		r, err := ParseRight(text)
		if err != nil {
			t.Fatal(err)
		}
		k.Rights = append(k.Rights, r)
	}
	return k
}

func TestRightAsText(t *testing.T) {
	for text, want := range map[string]Right{
		"read,write:photos/2026/": {Read | Write, "photos", "2026/"},
		"List, READ":              {Read | List, "", ""},
		"all:photos/":             {All, "photos", ""},
		"admin:*/a:b,c/日本":        {Admin, "", "a:b,c/日本"},
		"delete:photos//":         {Delete, "photos", "/"},
	} {
		for _, form := range []string{text, want.String()} {
			if got, err := ParseRight(form); got != want || err != nil {
				t.Errorf("%q: %+v, %v", form, got, err)
			}
		}
	}
	for _, text := range []string{"", "photos", "read,", "read:", "read:/a", "read:Photos", "read:s3://photos", "read:pho*", "read:photos/*", "read:photos/a\n"} {
		if r, err := ParseRight(text); !errors.Is(err, ErrInvalid) {
			t.Errorf("%q: %+v, %v", text, r, err)
		}
	}
}

func TestKeyHasOnlyItsRights(t *testing.T) {
	k := keyWith(t, "shop", "read,list:photos", "write:photos/2026/", "admin:logs")
	photos, own := Bucket{"photos", "other"}, Bucket{"own", "shop"}
	for _, c := range []struct {
		actions Actions
		bucket  Bucket
		object  string
		want    bool
	}{
		{Read | List, photos, "", true}, {Read | Write, photos, "2026/a", true}, {Read | Write, photos, "2026", false},
		{Write, photos, "", false}, {Delete, photos, "2026/a", false}, {0, photos, "", false},
		{Read, Bucket{Name: "photos2"}, "a", false}, {Read, Bucket{Name: "logs"}, "a", false}, {Read, own, "a", false},
	} {
		if k.Allows(c.actions, c.bucket, c.object) != c.want {
			t.Errorf("%+v", c)
		}
	}
	if !k.Sees(photos) || k.Sees(own) || !k.MayCreate("logs") || k.MayCreate("photos") {
		t.Error("wrong buckets without the right to create")
	}
	k.CreateBuckets = true
	if !k.MayCreate("new") || !k.Sees(own) || !k.Allows(All, own, "") || k.Allows(Delete, photos, "a") {
		t.Error("wrong buckets with the right to create")
	}
}

func TestSetRefuses(t *testing.T) {
	first := Key{Name: "shop", ID: "ID1", Secret: "the secret"}
	for _, c := range []struct {
		key  Key
		want error
	}{
		{Key{Name: "shop", ID: "ID2", Secret: "the secret"}, ErrExists},
		{Key{Name: "till", ID: "ID1", Secret: "the secret"}, ErrExists},
		{Key{Name: "ID1", ID: "ID2", Secret: "the secret"}, ErrExists},
		{Key{ID: "ID2", Secret: "the secret"}, ErrInvalid},
		{Key{Name: "till", ID: "ID/2", Secret: "the secret"}, ErrInvalid},
		{Key{Name: "till", ID: "ID2"}, ErrInvalid},
		{Key{Name: "till", ID: "ID2", Secret: "the secret\r"}, ErrInvalid},
		{Key{Name: "till", ID: "ID2", Secret: "the secret", Rights: []Right{{}}}, ErrInvalid},
	} {
		if _, err := NewSet(first, c.key); !errors.Is(err, c.want) || strings.Contains(err.Error(), "the secret") {
			t.Errorf("%+v: %v", c.key, err)
		}
	}
	s, _ := NewSet(first)
	_, idIsName := s.ByName("ID1")
	if _, nameIsID := s.Secret("shop"); nameIsID || idIsName {
		t.Error("names and IDs are confused")
	}
}

func TestOnlyANamedRightReachesALog(t *testing.T) {
	log := Bucket{Name: dblog.Bucket("postgresql")}
	application := keyWith(t, "shop", "all")
	application.CreateBuckets = true
	if application.Sees(log) || application.Allows(Read, log, "a") || application.Allows(Write, log, "a") {
		t.Error("a key for all buckets reaches a database's log")
	}
	if named := keyWith(t, "postgresql", "write:"+log.Name); !named.Allows(Write, log, "a") {
		t.Error("the log's own key cannot write")
	}
}
