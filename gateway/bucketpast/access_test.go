//go:build slow

package bucketpast

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketaccess"
	"holdfast/gateway/s3"
	"holdfast/internal/dev/seeded"
)

const doorSecret = "secret-of-the-tests"

// door is the S3 handler on a world. The key "admin" has all rights in the bucket, "anna" and "ben" may create
// buckets, and "carl" has only what he is granted.
type door struct {
	*world
	handler http.Handler
	random  *rand.Rand
	written int
}

func newDoor(w *world, random *rand.Rand) *door {
	all, err := accesskeys.ParseRight("all:" + shop)
	w.check(err)
	key := func(name string, creates bool, rights ...accesskeys.Right) accesskeys.Key {
		return accesskeys.Key{Name: name, ID: name, Secret: doorSecret, CreateBuckets: creates, Rights: rights}
	}
	keys, err := accesskeys.NewSet(key("admin", false, all), key("anna", true), key("ben", true), key("carl", false))
	w.check(err)
	return &door{world: w, random: random, handler: s3.New(s3.Config{Store: w.store, Anonymous: true, Keys: func() *accesskeys.Set { return keys }})}
}

// ask signs a request unless the user is empty. Headers are "Name: value".
func (d *door) ask(user, method, path, body string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(d.t.Context(), method, "http://localhost/"+shop+path, strings.NewReader(body))
	r.RequestURI = r.URL.RequestURI()
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Set(name, value)
	}
	if body != "" {
		r.Header.Set("Content-Length", fmt.Sprint(len(body)))
	}
	if user != "" {
		r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
		key := aws.Credentials{AccessKeyID: user, SecretAccessKey: doorSecret}
		d.check(v4.NewSigner().SignHTTP(d.t.Context(), key, r, "UNSIGNED-PAYLOAD", "s3", "us-east-1", time.Now()))
	}
	answer := httptest.NewRecorder()
	d.handler.ServeHTTP(answer, r)
	return answer
}

func (d *door) must(user, method, path, body string, headers ...string) {
	d.t.Helper()
	if answer := d.ask(user, method, path, body, headers...); answer.Code >= 300 {
		d.t.Fatalf("%s %s: %d %s", method, path, answer.Code, answer.Body)
	}
}

func (d *door) pick(among ...string) string { return among[d.random.IntN(len(among))] }

func readPolicy(pattern string) string {
	return `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::shop/` + pattern + `"}]}`
}

const listPolicy = `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:ListBucket","Resource":"arn:aws:s3:::shop"}]}`

func doorKeys() []string { return []string{"a", "p/a", "p/b"} }

// act makes one random change. Many are refused, which is part of the history too.
func (d *door) act() {
	key := "/" + d.pick(doorKeys()...)
	acl := d.pick("X-Amz-Acl: private", "X-Amz-Acl: public-read", "X-Amz-Acl: public-read", "X-Amz-Acl: authenticated-read", "X-Amz-Acl: public-read-write",
		"X-Amz-Grant-Read: id=carl", "X-Amz-Grant-Full-Control: id=carl", "X-Amz-Grant-Write: id=ben", "X-Amz-Grant-Full-Control: id=anna")
	switch d.random.IntN(14) {
	case 0, 1, 2, 3:
		d.written++
		d.ask(d.pick("admin", "admin", "anna", "ben"), "PUT", key, fmt.Sprint(d.written), acl)
	case 4, 5:
		d.ask("admin", "DELETE", key, "")
	case 6:
		d.ask("admin", "PUT", key+"?acl", "", acl)
	case 7:
		d.ask("admin", "PUT", "?acl", "", acl)
	case 8:
		d.ask("admin", "PUT", "?policy", d.pick(readPolicy("*"), readPolicy("p/*"), readPolicy("p/a"), readPolicy("a"), listPolicy))
	case 9:
		d.ask("admin", "DELETE", d.pick("?policy", "?publicAccessBlock"), "")
	case 10:
		flag := d.pick("IgnorePublicAcls", "RestrictPublicBuckets", "BlockPublicAcls")
		d.ask("admin", "PUT", "?publicAccessBlock", fmt.Sprintf("<PublicAccessBlockConfiguration><%s>true</%[1]s></PublicAccessBlockConfiguration>", flag))
	case 11:
		d.ask("admin", "DELETE", "?publicAccessBlock", "")
	case 12:
		d.ask(d.pick("anna", "ben"), "PUT", "", "")
	default:
		if d.random.IntN(3) == 0 {
			for _, key := range doorKeys() {
				d.ask("admin", "DELETE", "/"+key, "")
			}
			d.ask("admin", "DELETE", "", "")
		}
	}
}

type deed struct{ user, what, key string }

// sight is what real requests can do at one moment.
type sight struct {
	exists  bool
	owner   string
	content map[string]string
	can     map[deed]bool
	// published has the keys that the policy opens, whether or not they have objects.
	published map[string]bool
}

func (d *door) see() sight {
	s := sight{content: map[string]string{}, can: map[deed]bool{}, published: map[string]bool{}}
	b, err := open(d.t.Context(), d.store, shop)
	d.check(err)
	if b == nil {
		return s
	}
	s.exists = true
	s.owner = b.ACL.Owner
	policy := d.ask("admin", "GET", "?policy", "").Body.String()
	isSuspended := strings.Contains(d.ask("admin", "GET", "?publicAccessBlock", "").Body.String(), "<RestrictPublicBuckets>true")
	for _, key := range doorKeys() {
		if answer := d.ask("admin", "GET", "/"+key, ""); answer.Code == http.StatusOK {
			s.content[key] = answer.Body.String()
		}
		for _, pattern := range []string{"*", key, bucket.TopPrefix(key) + "*"} {
			if policy == readPolicy(pattern) && !isSuspended {
				s.published[key] = true
			}
		}
	}
	for _, user := range []string{"", "anna", "ben", "carl"} {
		note := func(what, key string, isAllowed bool) {
			if isAllowed {
				s.can[deed{user, what, key}] = true
			}
		}
		note("list", "", d.ask(user, "GET", "", "").Code == http.StatusOK)
		note("read the ACL", "", d.ask(user, "GET", "?acl", "").Code == http.StatusOK)
		note("write", "", d.ask(user, "PUT", "/absent", "x", `If-Match: "none"`).Code == http.StatusNotFound)
		for _, key := range doorKeys() {
			note("read", key, d.ask(user, "HEAD", "/"+key, "").Code == http.StatusOK)
			note("read the ACL", key, d.ask(user, "GET", "/"+key+"?acl", "").Code == http.StatusOK)
		}
	}
	return s
}

// allows also counts the rights that cover a key without an object.
func (s sight) allows(d deed) bool {
	isOwner := d.user != "" && d.user == s.owner
	isPublished := d.what == "read" && s.published[d.key]
	return s.can[d] || isOwner || isPublished
}

// After any history and any form of rewind, real requests can do nothing that they could not do before. Nor can they
// do anything to what has come back that they could not at the chosen time.
func TestNoRewindOpensAnything(t *testing.T) {
	seed := seeded.Seed(t)
	closed, refused := map[string]int{}, 0
	for run := range uint64(160) {
		inWorld(t, bucket.Settings{ACL: bucket.ACL{Owner: "anna"}, Versioning: bucket.Versioning(run / 4 % 2)}, func(t *testing.T, w *world) {
			d := newDoor(w, rand.New(rand.NewPCG(seed, run)))
			for range 12 {
				d.act()
			}
			at, then := w.moment(), d.see()
			for range 1 + d.random.IntN(10) {
				d.act()
			}
			span := &changes.Choice{Since: at, Until: w.moment()}
			form := []string{"whole", "prefix", "missing", "since"}[run%4]
			r := map[string]Rewinding{"whole": {To: at}, "prefix": {To: at, Prefix: "p/"}, "missing": {To: at, Missing: true}, "since": {Undo: span}}[form]
			r.Bucket = shop
			before := d.see()
			p, err := w.Rewind(t.Context(), r)
			if errors.Is(err, ErrExposes) && form != "whole" {
				refused++
			} else if !errors.Is(err, ErrDeleted) && !errors.Is(err, bucket.ErrNoBucket) {
				w.check(err)
			}
			after := d.see()
			if !before.exists { // whoever had made the bucket could have made it again
				before.owner = then.owner
			}
			for deed := range after.can {
				isRewound := form == "whole" || after.content[deed.key] != before.content[deed.key]
				if !before.allows(deed) {
					t.Errorf("run %d, %s: %+v was not allowed before the rewind", run, form, deed)
				}
				if isRewound && then.exists && !then.allows(deed) {
					t.Errorf("run %d, %s: %+v was not allowed at the chosen time", run, form, deed)
				}
			}
			if err != nil || p.Closed == (bucketaccess.Closed{}) {
				if err == nil && form == "whole" && !maps.Equal(after.can, then.can) {
					t.Errorf("run %d: nothing is said to be left closed, but %v has become %v", run, then.can, after.can)
				}
				return
			}
			closed[form]++
			if again := w.rewind(r); !again.Empty() || again.Conflicts > p.Conflicts {
				t.Errorf("run %d, %s: the repeated rewind does %+v", run, form, again)
			}
			r.Reopen = true
			r.MissingAt = span.Until
			if reopened := w.rewind(r); reopened.Empty() {
				t.Errorf("run %d, %s: %+v was left closed, and nothing is reopened", run, form, p.Closed)
			}
			last := d.see()
			if !maps.Equal(last.content, after.content) {
				t.Errorf("run %d, %s: reopening has changed %v into %v", run, form, after.content, last.content)
			}
			if form == "whole" && !maps.Equal(last.can, then.can) {
				t.Errorf("run %d: reopening gives %v, want %v", run, last.can, then.can)
			}
		})
	}
	if len(closed) < 4 || refused == 0 {
		t.Errorf("the search is too narrow: left closed %v, refused %d", closed, refused)
	}
}

func TestTheNarrowerPolicyStays(t *testing.T) {
	for _, c := range []struct{ then, now, want string }{
		{readPolicy("p/*"), readPolicy("*"), readPolicy("p/*")},
		{readPolicy("*"), readPolicy("p/a"), readPolicy("p/a")},
		{readPolicy("p/a*"), readPolicy("p/a"), readPolicy("p/a")},
		{readPolicy("p/*"), readPolicy("q/*"), "NoSuchBucketPolicy"},
		{readPolicy("*"), listPolicy, "NoSuchBucketPolicy"},
	} {
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			d := newDoor(w, nil)
			d.must("admin", "PUT", "?policy", c.then)
			at := w.moment()
			d.must("admin", "PUT", "?policy", c.now)
			p := w.rewind(Rewinding{To: at})
			got := d.ask("admin", "GET", "?policy", "").Body.String()
			if !strings.Contains(got, c.want) || p.Closed.Policy != (c.want != c.then) || p.Access != (c.want != c.now) {
				t.Errorf("%+v gives %s, with %+v", c, got, p)
			}
		})
	}
}

func TestReopeningWhatWasMissingOpensNoOtherObject(t *testing.T) {
	inWorld(t, bucket.Settings{Versioning: bucket.Versioned}, func(t *testing.T, w *world) {
		d := newDoor(w, nil)
		for _, key := range []string{"/a", "/p/a"} {
			d.must("admin", "PUT", key, "text", "X-Amz-Acl: public-read")
		}
		at := w.moment()
		d.must("admin", "DELETE", "/a", "")
		d.must("admin", "PUT", "/p/a?acl", "", "X-Amz-Acl: private")
		lacking := w.moment()
		w.rewind(Rewinding{To: at, Missing: true})
		w.rewind(Rewinding{To: at, Missing: true, Reopen: true, MissingAt: lacking})
		if can := d.see().can; !can[deed{"", "read", "a"}] || can[deed{"", "read", "p/a"}] {
			t.Errorf("allowed are %v", can)
		}
	})
}

func TestAnUnfinishedUploadComesBackPrivate(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		public := bucket.ACL{Grants: []bucket.Grant{{Group: bucket.Everyone, Permission: bucket.MayRead}}}
		u := &bucket.Upload{Key: "a", Attributes: bucket.Attributes{ACL: public}}
		w.edit(func(e *bucket.Editor) error { return e.Begin(u) })
		at := w.moment()
		w.edit(func(e *bucket.Editor) error { return e.Abort(u) })
		w.rewind(Rewinding{To: at})
		w.edit(func(e *bucket.Editor) error {
			back, err := e.Upload(u.Key, u.ID)
			if err == nil && back.ACL.Public() {
				t.Errorf("its ACL is %+v", back.ACL)
			}
			return err
		})
	})
}

// valuesFrom returns the key and the value of each row of the bucket from a key on, and checks that Get agrees.
func (d *door) valuesFrom(r table.Reader, from []byte) (all [][2]string) {
	v := tablestore.Paged(d.t.Context(), r)
	for row, err := range v.Scan(from) {
		d.check(err)
		if bucket.NameOf(row.Key) != shop {
			break
		}
		single, _, err := v.Get(row.Key)
		d.check(err)
		if string(single.Value) != string(row.Value) {
			d.t.Errorf("Get and Scan differ for %q", row.Key)
		}
		all = append(all, [2]string{string(row.Key), string(row.Value)})
	}
	return all
}

// So what TestNoRewindOpensAnything finds holds for views and copies of the past too.
func TestThePastIsShownAsARewindLeavesIt(t *testing.T) {
	seed := seeded.Seed(t)
	for run := range uint64(80) {
		inWorld(t, bucket.Settings{ACL: bucket.ACL{Owner: "anna"}, Versioning: bucket.Versioning(run % 2)}, func(t *testing.T, w *world) {
			d := newDoor(w, rand.New(rand.NewPCG(seed, run)))
			for range d.random.IntN(13) {
				d.act()
			}
			at := w.moment()
			for range 1 + d.random.IntN(10) {
				d.act()
			}
			past, err := w.store.At(t.Context(), at, table.Selection{})
			w.check(err)
			view := bucketaccess.Limited(past, w.store)
			shown := d.valuesFrom(view, bucket.Prefix(shop))
			for i, row := range shown {
				if rest := d.valuesFrom(view, []byte(row[0]+"\x00")); !slices.Equal(rest, shown[i+1:]) {
					t.Errorf("run %d: after %q come %q, want %q", run, row[0], rest, shown[i+1:])
				}
			}
			w.check(past.Close())
			if _, err := w.Rewind(t.Context(), Rewinding{Bucket: shop, To: at}); !errors.Is(err, bucket.ErrNoBucket) {
				w.check(err)
			}
			if rewound := d.valuesFrom(w.store, bucket.Prefix(shop)); !slices.Equal(shown, rewound) {
				t.Errorf("run %d: the view has %q, and the rewind leaves %q", run, shown, rewound)
			}
		})
	}
}

func TestARewindSaysWhatReopeningWouldOpen(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		d := newDoor(w, nil)
		d.must("admin", "PUT", "?policy", readPolicy("p/*"))
		d.must("admin", "PUT", "?acl", "", "X-Amz-Acl: public-read")
		for _, key := range doorKeys() {
			d.must("admin", "PUT", "/"+key, "content", "X-Amz-Acl: public-read")
		}
		at := w.moment()
		d.must("admin", "DELETE", "?policy", "")
		d.must("admin", "PUT", "?acl", "", "X-Amz-Acl: private")
		d.must("admin", "PUT", "/a?acl", "", "X-Amz-Acl: private")
		d.must("admin", "DELETE", "/p/a", "")
		d.must("admin", "DELETE", "/p/b", "")
		want := []string{
			`the policy lets anyone read "p/*"`,
			"the bucket's ACL lets anyone list it",
			"the earlier ACL comes back for 1 object that someone had closed, or replaced by a closed one",
			"the earlier ACL comes back for 2 objects that someone had deleted",
		}
		if got := w.rewind(Rewinding{To: at}).Closed.Openings(); !slices.Equal(got, want) {
			t.Errorf("got %q", got)
		}
	})
}

func TestOnlyRulesOfBothTimesAreInForceAfterARewind(t *testing.T) {
	inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
		d := newDoor(w, nil)
		setRules := func(idsAndPrefixes ...string) {
			var rules string
			for _, rule := range idsAndPrefixes {
				id, prefix, _ := strings.Cut(rule, " ")
				rules += "<Rule><ID>" + id + "</ID><Status>Enabled</Status><Filter><Prefix>" + prefix + "</Prefix></Filter><Expiration><Days>9</Days></Expiration></Rule>"
			}
			d.must("admin", "PUT", "?lifecycle", "<LifecycleConfiguration>"+rules+"</LifecycleConfiguration>")
		}
		setRules("logs logs/", "wrong p/")
		w.put("p/a", "invoice")
		at := w.moment()
		setRules("renamed logs/", "later drafts/")
		d.must("admin", "DELETE", "/p/a", "")

		if p := w.rewind(Rewinding{To: at, Missing: true}); p.Caveats.LaterRules != `"later"` || p.Closed.Rules != "" {
			t.Errorf("a rewind of what is missing says %+v", p)
		}
		p := w.rewind(Rewinding{To: at})
		if p.Closed.Rules != `"later", "wrong"` || p.Closed.LimitsAccess() || p.Caveats.LaterRules != "" {
			t.Errorf("the rewind says %+v", p)
		}
		w.edit(func(e *bucket.Editor) error {
			inForce, err := e.Schedule()
			if len(inForce) != 1 || inForce[0].ID != "logs" {
				t.Errorf("in force are %+v", inForce)
			}
			return err
		})
		if got := d.ask("admin", "GET", "?lifecycle", "").Body.String(); !strings.Contains(got, "<ID>wrong</ID>") {
			t.Errorf("the earlier rule is gone: %s", got)
		}
		if again := w.rewind(Rewinding{To: at}); !again.Empty() {
			t.Errorf("the same rewind has more to do: %+v", again)
		}
	})
}
