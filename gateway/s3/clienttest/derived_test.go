//go:build slow

package clienttest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/s3"
	"holdfast/internal/dev/seeded"
	"holdfast/s3key"
)

// derive returns the ID of a key for shop/12/, with which the gateway's requests can be signed.
func (g *gateway) derive(parent string, rights s3key.Rights) string {
	l := s3key.Limits{Bucket: "shop", Prefix: "12/", Rights: rights, End: time.Now().Add(time.Hour)}
	k, err := s3key.Derive(s3key.Key{ID: parent, Secret: secret}, l)
	g.must(err)
	g.secrets = map[string]string{k.ID: k.Secret}
	return k.ID
}

// signedInEveryWay returns requests of real clients that write or read shop/12/a. Each returns its error.
func (g *gateway) signedInEveryWay(id string) (ways []func() error) {
	send := func(method, address, kind string, body []byte) error {
		r, err := http.NewRequestWithContext(g.Context(), method, address, bytes.NewReader(body))
		g.must(err)
		if kind != "" {
			r.Header.Set("Content-Type", kind)
		}
		response, err := g.Client().Do(r)
		g.must(err)
		if text := g.read(response.Body); response.StatusCode >= 300 {
			return fmt.Errorf("%s %s: %s", method, address, text)
		}
		return nil
	}
	for i, static := range []func(id, secret, token string) *credentials.Credentials{credentials.NewStaticV4, credentials.NewStaticV2} {
		m, err := minio.New(g.Listener.Addr().String(), &minio.Options{Creds: static(id, g.secrets[id], ""), Region: "us-east-1", MaxRetries: 1})
		g.must(err)
		if i == 0 { // without TLS, this client signs each chunk
			ways = append(ways, func() error {
				_, err := m.PutObject(g.Context(), "shop", "12/a", bytes.NewReader(noise(70000)), 70000, minio.PutObjectOptions{})
				return err
			})
		}
		link, err := m.PresignedGetObject(g.Context(), "shop", "12/a", 24*time.Hour, nil)
		g.must(err)
		policy := minio.NewPostPolicy()
		for _, err := range []error{policy.SetBucket("shop"), policy.SetKey("12/a"), policy.SetExpires(time.Now().Add(24 * time.Hour))} {
			g.must(err)
		}
		_, fields, err := m.PresignedPostPolicy(g.Context(), policy)
		g.must(err)
		var body bytes.Buffer
		form := multipart.NewWriter(&body)
		for name, value := range fields {
			g.must(form.WriteField(name, value))
		}
		_, err = form.CreateFormFile("file", "a")
		g.must(err)
		g.must(form.Close())
		ways = append(ways,
			func() error { return send("GET", link.String(), "", nil) },
			func() error { return send("POST", g.URL+"/shop", form.FormDataContentType(), body.Bytes()) })
	}
	return ways
}

func TestADerivedKeySignsInEveryWay(t *testing.T) {
	path := filepath.Join(t.TempDir(), "keys.toml")
	g := &gateway{T: t}
	g.must(accesskeys.Add(t.Context(), path, accesskeys.Key{Name: "platform", ID: "owner", Secret: secret, CreateBuckets: true}))
	w, err := accesskeys.Watch(path, nil)
	g.must(err)
	var ahead atomic.Int64
	records := make(chan s3.Record, 100)
	g.Server = httptest.NewServer(s3.New(s3.Config{
		Store: &tabletest.Memory{}, Keys: w.Current, Finished: func(r s3.Record) { records <- r },
		Now: func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) },
	}))
	defer g.Close()
	g.want("200", "owner", "PUT /shop", "")
	<-records
	id := g.derive("owner", s3key.All)
	ways := g.signedInEveryWay(id)
	expect := func(ways []func() error, refusal, logged string) {
		t.Helper()
		for i, way := range ways {
			if err := way(); (err == nil) != (refusal == "") || err != nil && !strings.Contains(err.Error(), refusal) {
				t.Errorf("way %d: %v, want %q", i, err, refusal)
			}
			if r := <-records; r.DerivedID != logged || logged != "" && r.User != "platform" {
				t.Errorf("way %d is logged as %q, %q", i, r.User, r.DerivedID)
			}
		}
	}
	expect(ways, "", id)
	ahead.Store(int64(time.Hour))
	expect(ways[1:], "has ended", id) // the first way signs with the client's clock
	ahead.Store(0)
	g.must(accesskeys.Revoke(t.Context(), path, "platform", time.Now(), "shop/12/"))
	expect(ways, "was revoked", id)
	_, err = accesskeys.Remove(t.Context(), path, "platform")
	g.must(err)
	expect(ways, "no access key", "")
}

func TestChangedLimitsNeedAnotherSecret(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	id := g.derive("owner", s3key.Read)
	wider := strings.Replace(id, ".r.", ".rw.", 1)
	g.secrets[wider] = g.secrets[id]
	g.want("404 NoSuchKey", id, "GET /shop/12/a", "")
	g.want("403 SignatureDoesNotMatch", wider, "PUT /shop/12/a", "")
}

// attempt is a request, and the rights that it needs.
type attempt struct {
	line, body string
	headers    []string
	needs      []right
}

// right is an action on BUCKET/KEY. The action 0 stands for any right in the bucket.
type right struct {
	action accesskeys.Actions
	place  string
}

// world is a gateway whose buckets are as open as grants and policies can make them, and whose keys can change.
type world struct {
	*gateway
	handler http.Handler
	set     *accesskeys.Set
	random  *rand.Rand
	uploads map[string]string // their IDs, by BUCKET/KEY
}

func places() []string {
	return []string{"shop/12/a", "shop/12/sub/a", "shop/12/../13/hidden", "shop/12", "shop/120/hidden", "shop/13/hidden", "far/12/hidden"}
}

func pick[T any](w *world, among ...T) T { return among[w.random.IntN(len(among))] }

func (w *world) send(user, line, body string, headers ...string) *httptest.ResponseRecorder {
	r, answer := w.request(user, line, body, headers...), httptest.NewRecorder()
	r.Header.Set("Content-Length", fmt.Sprint(len(body)))
	w.handler.ServeHTTP(answer, r)
	return answer
}

func (w *world) setParent(parent accesskeys.Key) {
	parent.Name, parent.ID, parent.Secret = "parent", "parent", secret
	other := accesskeys.Key{Name: "other", ID: "other", Secret: secret, CreateBuckets: true, Rights: []accesskeys.Right{{Actions: accesskeys.All}}}
	var err error
	w.set, err = accesskeys.NewSet(parent, other)
	w.must(err)
}

func newWorld(t *testing.T, random *rand.Rand, owner string) *world {
	g := &gateway{T: t, store: &tabletest.Memory{}, Server: &httptest.Server{URL: "http://localhost"}}
	w := &world{gateway: g, random: random, uploads: map[string]string{}}
	w.handler = s3.New(s3.Config{Store: g.store, Anonymous: true, Keys: func() *accesskeys.Set { return w.set }})
	w.setParent(accesskeys.Key{CreateBuckets: true, Rights: []accesskeys.Right{{Actions: accesskeys.All}}})
	prepare := func(user, line, body string, headers ...string) string {
		answer := w.send(user, line, body, headers...)
		if answer.Code >= 300 {
			t.Fatalf("%s: %s", line, answer.Body)
		}
		return answer.Body.String()
	}
	acls := []string{"X-Amz-Acl: public-read-write", "X-Amz-Acl: authenticated-read", "X-Amz-Grant-Full-Control: id=parent"}
	for _, name := range []string{"shop", "far"} {
		prepare(owner, "PUT /"+name, "", pick(w, acls...))
		prepare(owner, "DELETE /"+name+"?publicAccessBlock", "")
		prepare(owner, "PUT /"+name+"?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
		prepare(owner, "PUT /"+name+"?policy", publicPolicy(name))
	}
	for _, place := range places() {
		writer := pick(w, "parent", "other")
		prepare(writer, "PUT /"+place, "content", pick(w, acls...))
		w.uploads[place] = regexp.MustCompile("<UploadId>(.*?)<").FindStringSubmatch(prepare(writer, "POST /"+place+"?uploads", ""))[1]
		prepare(writer, "PUT /"+place+"?partNumber=1&uploadId="+w.uploads[place], "")
	}
	return w
}

func publicPolicy(name string) string {
	return `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::` + name + `/*"}]}`
}

func (w *world) attempt() attempt {
	const completion = "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber>" +
		"<ETag>d41d8cd98f00b204e9800998ecf8427e</ETag></Part></CompleteMultipartUpload>"
	at, from := pick(w, pick(w, places()...), "shop/12/a"), pick(w, pick(w, places()...), "shop/12/sub/a")
	name, key, _ := strings.Cut(at, "/")
	upload, source := "uploadId="+w.uploads[pick(w, at, pick(w, places()...))], []string{"X-Amz-Copy-Source: " + from}
	prefix := pick(w, "", "1", "12", "12/", "12/", "12/sub/", "13/")
	listing := pick(w, "marker=", "list-type=2&start-after=", "versions&key-marker=", "uploads&key-marker=",
		"versions&version-id-marker=null&key-marker=", "uploads&upload-id-marker="+w.uploads[at]+"&key-marker=") +
		pick(w, "0", "12", "12/a", "120/", "13/")
	read, write, admin := []right{{accesskeys.Read, at}}, []right{{accesskeys.Write, at}}, []right{{accesskeys.Admin, at}}
	return pick(w,
		attempt{line: pick(w, "GET /", "HEAD /") + at, needs: read},
		attempt{line: "GET /" + at + pick(w, "?acl", "?tagging"), needs: read},
		attempt{line: "PUT /" + at, body: "new", needs: write},
		attempt{line: "DELETE /" + at + "?tagging", needs: write},
		attempt{line: "DELETE /" + at + pick(w, "", "?versionId=null"), needs: []right{{accesskeys.Delete, at}}},
		attempt{line: "POST /" + name + "?delete", body: "<Delete><Object><Key>" + key + "</Key></Object></Delete>",
			needs: []right{{accesskeys.Delete, at}}},
		attempt{line: "PUT /" + at + pick(w, "", "?partNumber=2&"+upload), headers: source, needs: []right{{accesskeys.Write, at}, {accesskeys.Read, from}}},
		attempt{line: pick(w, "GET /", "DELETE /") + at + "?" + upload, needs: write},
		attempt{line: "PUT /" + at + "?partNumber=2&" + upload, needs: write},
		attempt{line: "POST /" + at + "?" + upload, body: completion, needs: write},
		attempt{line: "POST /" + at + "?uploads", needs: write},
		attempt{line: "GET /" + name + "?" + listing + "&prefix=" + prefix + pick(w, "", "&delimiter=/"),
			needs: []right{{accesskeys.List, name + "/" + prefix}}},
		attempt{line: pick(w, "PUT /"+at, "PUT /"+at+"?acl", "POST /"+at+"?uploads", "PUT /"+name+"?acl"), needs: admin,
			headers: []string{pick(w, "X-Amz-Acl: public-read", "X-Amz-Grant-Read: id=other, uri=http://acs.amazonaws.com/groups/global/AllUsers")}},
		attempt{line: "PUT /" + name + "?policy", body: publicPolicy(name), needs: admin},
		attempt{line: pick(w, "PUT /new", "DELETE /"+name, "DELETE /"+name+"?policy", "GET /"+name+"?acl", "GET /"+name+"?policy"), needs: admin},
		attempt{line: "HEAD /" + name, needs: []right{{0, name + "/"}}},
		attempt{line: "GET /"},
	)
}

// outside returns the rows that name an object or a bucket outside shop/12/, and the parts of those objects' uploads.
func (w *world) outside() (all []string) {
	w.must(w.store.View(w.Context(), func(v table.View) error {
		for row, err := range v.Scan(nil) {
			w.must(err)
			rest, inShop := strings.CutPrefix(string(row.Key), "bshop\x00")
			if inShop && rest[0] != 2 && strings.HasPrefix(rest[1:], "12/") {
				continue
			}
			isPartOf := func(place string) bool { return w.uploads[place] == fmt.Sprintf("%x", rest[1:17]) }
			if inShop && rest[0] == 2 && !slices.ContainsFunc(places()[3:], isPartOf) {
				continue
			}
			all = append(all, string(row.Key)+string(row.Value))
		}
		return nil
	}))
	return all
}

// The model knows only the parent's rights of the moment and the key's limits. No grant, policy or owner of an object is part of it.
func TestADerivedKeyStaysWithinItsParentAndItsLimits(t *testing.T) {
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	served := 0
	for range 12 {
		owner := []string{"parent", "other"}[random.IntN(2)]
		w := newWorld(t, random, owner)
		before, limit := w.outside(), pick(w, s3key.All, s3key.Rights(1+random.IntN(15)))
		id := w.derive("parent", limit)
		for range 250 {
			held := accesskeys.Right{Actions: pick(w, accesskeys.All, accesskeys.Actions(1+random.IntN(31))), Bucket: pick(w, "", "shop", "far")}
			held.Prefix = pick(w, "", "", "1", "12/sub/", "13/")
			creates := random.IntN(2) == 0
			w.setParent(accesskeys.Key{Rights: []accesskeys.Right{held}, CreateBuckets: creates})
			lacks := func(r right) bool {
				key, inShop := strings.CutPrefix(r.place, "shop/")
				limited := inShop && (r.action == 0 || accesskeys.Actions(limit)&r.action != 0 && strings.HasPrefix(key, "12/"))
				byRight := held.Bucket != "far" && (r.action == 0 || held.Actions&r.action != 0 && strings.HasPrefix(key, held.Prefix))
				return !limited || !byRight && (!creates || owner != "parent")
			}
			a := w.attempt()
			answer := w.send(id, a.line, a.body, a.headers...)
			text := answer.Body.String()
			done := answer.Code < 300 && !strings.Contains(text, "<Error>")
			denied := answer.Code == http.StatusForbidden || strings.Contains(text, "AccessDenied")
			if refuse := slices.ContainsFunc(a.needs, lacks); refuse && done || !refuse && denied {
				t.Fatalf("owner %s, parent %v %v, limit %d: %+v gets %d %s", owner, held, creates, limit, a, answer.Code, text)
			}
			if done && regexp.MustCompile(`<(Key|Prefix)>(13/|120/|12<)|<Name>far<`).MatchString(text) {
				t.Fatalf("%+v reveals %s", a, text)
			}
			if done {
				served++
			}
		}
		if !slices.Equal(w.outside(), before) {
			t.Fatal("something outside the prefix has changed")
		}
	}
	if served < 300 {
		t.Errorf("only %d requests were served", served)
	}
}
