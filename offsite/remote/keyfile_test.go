//go:build slow

package remote_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"unicode/utf16"

	"holdfast/offsite/remote"
)

// keyFiles are the forms of a key file, with placeholders for the values.
var keyFiles = map[string]string{
	"ours":            "AWS_ACCESS_KEY_ID={id}\nAWS_SECRET_ACCESS_KEY={secret}\nAWS_REGION={region}\n",
	"a shell's":       "export AWS_ACCESS_KEY_ID='{id}' # the job's\nexport AWS_SECRET_ACCESS_KEY=\"{secret}\"\nAWS_DEFAULT_REGION={region} # Virginia",
	"PowerShell's":    "$Env:AWS_ACCESS_KEY_ID=\"{id}\"\n$Env:AWS_SECRET_ACCESS_KEY=\"{secret}\"\n",
	"aws-cli's":       "[default]\naws_access_key_id = {id}\naws_secret_access_key = {secret} ; new\n[profile b]\nregion = {region}\n",
	"an app's":        "MAIL_ACCESS_KEY=a\nMAIL_SECRET_KEY=b\nAWS_ACCESS_KEY_ID={id}\nAWS_SECRET_ACCESS_KEY={secret}\n",
	"AWS's CSV":       "Access key ID,Secret access key\n{id},{secret}\n",
	"Wasabi's":        "User Name,Access Key Id,Secret Access Key\nshop,{id},{secret}\n",
	"Alibaba's":       "\"AccessKey ID\";\"AccessKey Secret\"\n\"{id}\";\"{secret}\"\n;\n",
	"Tencent's":       "My keys\n\nSecretId,SecretKey\n{id},{secret}",
	"MinIO's":         `{"url":"http://127.0.0.1:9001/api","accessKey":"{id}","secretKey":"{secret}","api":"s3v4","path":"auto"}`,
	"aws iam's":       "{\n \"AccessKey\": {\"UserName\": \"shop\", \"AccessKeyId\": \"{id}\", \"Age\": 3, \"SecretAccessKey\": \"{secret}\"}\n}",
	"mc's":            `{"aliases":{"a":{"url":"https://s3.example.com","accessKey":"{id}","secretKey":"{secret}"},"b":{"url":"https://b.example","accessKey":"a","secretKey":"b"}}}`,
	"s3cmd's":         "[default]\naccess_key = {id}\naccess_token = \nhost_base = s3.example.com\nsecret_key = {secret}\n",
	"Scaleway's":      "SCW_ACCESS_KEY={id}\nSCW_SECRET_KEY={secret}\nSCW_DEFAULT_REGION={region}\n",
	"B2's page":       "keyID:\n{id}\nkeyName:\nshop\napplicationKey:\n{secret}\n",
	"restic's for B2": "export B2_ACCOUNT_ID={id}\nexport B2_ACCOUNT_KEY={secret}\n",
	"rclone's for B2": "[blob]\ntype = azureblob\naccount = a\nkey = b\n[shop]\ntype = b2\naccount = {id}\nkey = {secret}\n",
	"Garage's text":   "Key name: shop\nKey ID: {id}\nSecret key: {secret}\nCan create buckets: false\n",
	"rclone's": "[drive]\ntype = drive\ntoken = {\"a\":\"b\"}\n\n[old]\ntype = s3\naccess_key_id = a\nsecret_access_key = b\nregion = x\nendpoint = b.example\n\n" +
		"[shop]\ntype = s3\naccess_key_id = {id}\nsecret_access_key = {secret}\nregion = {region}\nendpoint = https://s3.example.com\n",
}

func inUTF16(text string) string {
	p := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(text)) {
		p = append(p, byte(unit), byte(unit>>8))
	}
	return string(p)
}

func TestKeyFiles(t *testing.T) {
	at, err := remote.ParseAddress("s3:s3.example.com/shop")
	must(t, err)
	for name, form := range keyFiles {
		want := remote.Credentials{AccessKey: "0012ab", SecretKey: "se/cr+et#1="}
		if strings.Contains(form, "{region}") {
			want.Region = "us-east-1"
		}
		text := strings.NewReplacer("{id}", want.AccessKey, "{secret}", want.SecretKey, "{region}", want.Region).Replace(form)
		for _, saved := range []string{text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), strings.ReplaceAll(text, "\n", "\r"), inUTF16(text)} {
			got, err := remote.ParseKeyFile([]byte(saved), at)
			if err != nil || got != want || strings.Contains(fmt.Sprintf("%v %+v %#v", got, got, got), want.SecretKey) {
				t.Errorf("%s, as %q: %q, %v", name, saved, got.Text(), err)
			}
		}
	}
}

func TestKeyFilesThatAreRefused(t *testing.T) {
	for _, text := range []string{
		"AWS_SECRET_ACCESS_KEY=s3cr3t",
		"AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY= # s3cr3t",
		string(key.Text()) + string(key.Text()),
		"[a]\naccess_key=a\n[b]\nsecret_key=s3cr3t",
		"Access key ID,Secret access key\na,s3cr3t\nb,s3cr3t\n",
		"Access key ID,Secret access key\nshop,a,s3cr3t\n",
		`{"accessKey":"a\nAWS_REGION=x","secretKey":"s3cr3t"}`,
		keyFiles["rclone's"],
		"AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=s3cr3t\xfc",
	} {
		if _, err := remote.ParseKeyFile([]byte(text), remote.Address{}); err == nil || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestBrokenJSONIsNamed(t *testing.T) {
	for _, text := range []string{`{"accessKey":"a","secretKey":"s3cr3t",}`, `{"accessKey":"a,"secretKey":"s3cr3t"}`} {
		_, err := remote.ParseKeyFile([]byte(text), remote.Address{})
		if err == nil || !strings.Contains(err.Error(), "not valid JSON") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// What is accepted is kept, and later runs read it back as it was.
func FuzzKeyFile(f *testing.F) {
	for text := range maps.Values(keyFiles) {
		f.Add(text)
	}
	f.Add("HOLDFAST_FRIEND_KEY=" + strings.Repeat("0a", 32) + "\r\n")
	f.Add(`{"accessKey":"#a 'b","secretKey":"c #d"}`)
	f.Fuzz(func(t *testing.T, text string) {
		c, err := remote.ParseKeyFile([]byte(text), remote.Address{})
		if again, unread := remote.ParseKeyFile(c.Text(), remote.Address{}); err == nil && (again != c || !c.IsComplete()) {
			t.Errorf("%q is kept as %q: %v", text, c.Text(), unread)
		}
	})
}
