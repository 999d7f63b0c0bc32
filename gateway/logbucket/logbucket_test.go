package logbucket

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func sample(endpoint string) KeyFile {
	return KeyFile{Endpoint: endpoint, Bucket: "holdfast-log-orders", AccessKey: "HFKEY", Secret: "very-secret", Vault: "bafy"}
}

func TestAWrongKeyFileIsRefusedWithoutItsSecret(t *testing.T) {
	good := string(sample("http://127.0.0.1:9000").Text())
	for name, text := range map[string]string{
		"empty":           "",
		"shell variables": "export AWS_SECRET_ACCESS_KEY=very-secret\n",
		"cut":             good[:strings.Index(good, "very-secret")+len("very-secret")],
		"another bucket":  strings.Replace(good, "holdfast-log-", "", 1),
		"with a path":     strings.Replace(good, ":9000", ":9000/s3", 1),
		"no scheme":       strings.Replace(good, "http://", "", 1),
		"no certificate":  good + "authority = 'none'\n",
	} {
		_, err := ParseKeyFile([]byte(text))
		if !errors.Is(err, ErrKeyFile) || strings.Contains(err.Error(), "very-secret") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzKeyFile(f *testing.F) {
	f.Add(sample("https://s3.example.com/").Text())
	f.Fuzz(func(t *testing.T, data []byte) {
		k, err := ParseKeyFile(data)
		if err != nil {
			return
		}
		if again, err := ParseKeyFile(k.Text()); err != nil || again != k || k.Database() == "" {
			t.Errorf("%+v came back as %+v, %v", k, again, err)
		}
	})
}

func put(t *testing.T, k KeyFile) (time.Time, error) {
	t.Helper()
	w, err := NewWriter(k)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	body := []byte("record")
	return w.Put(t.Context(), "first", body, sha256.Sum256(body))
}

func TestAPrivateAuthorityTravelsInTheKeyFile(t *testing.T) {
	dated := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		sum := sha256.Sum256(body)
		if r.URL.Path != "/holdfast-log-orders/first" || r.Header.Get("X-Amz-Content-Sha256") != hex.EncodeToString(sum[:]) {
			t.Errorf("%s has the headers %v", r.URL, r.Header)
		}
		w.Header().Set("ETag", `"1"`)
		w.Header().Set("Date", dated.Format(http.TimeFormat))
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	k := sample(server.URL)
	if _, err := put(t, k); err == nil || !strings.Contains(err.Error(), "unknown authority") {
		t.Errorf("without the authority: %v", err)
	}
	k.Authority = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	k, err := ParseKeyFile(k.Text())
	if err != nil {
		t.Fatal(err)
	}
	if arrived, err := put(t, k); err != nil || !arrived.Equal(dated) {
		t.Errorf("arrived at %v, %v", arrived, err)
	}
}

func TestOnlyAStoredRecordCounts(t *testing.T) {
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{http.StatusOK, "<html>please log in</html>", "is no S3 gateway"},
		{http.StatusBadGateway, "<html>", "HTTP status 502"},
		{http.StatusFound, "", "HTTP status 302"},
		{http.StatusForbidden, "<Error><Code>QuotaExceeded</Code></Error>", "holdfast bucket quota holdfast-log-orders SIZE"},
		{http.StatusForbidden, "<Error><Code>InvalidAccessKeyId</Code></Error>", "holdfast s3 key add orders --for-log"},
		{http.StatusServiceUnavailable, "<Error><Code>ServiceUnavailable</Code><Message>Later.</Message></Error>", "ServiceUnavailable: Later."},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		}))
		if _, err := put(t, sample(server.URL)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%d %s: %v", c.status, c.body, err)
		}
		server.Close()
	}
}
