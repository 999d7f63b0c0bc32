package s3

import (
	"bytes"
	"net/http"
	"strings"
	"testing"

	"holdfast/bucket"
)

// documents returns, for each root, a value to decode into and what the handler then does with it.
func documents() map[string]func() (any, func() error) {
	return map[string]func() (any, func() error){
		"LifecycleConfiguration": func() (any, func() error) {
			v := &bucket.Rules{}
			return v, func() error { return checkRules(v.Rules) }
		},
		"CORSConfiguration": func() (any, func() error) { v := &corsConfiguration{}; return v, v.check },
		"Delete":            func() (any, func() error) { return &deletions{}, func() error { return nil } },
		"Tagging": func() (any, func() error) {
			v := &tagging{}
			return v, func() error { _, err := v.pairs(maxObjectTags); return err }
		},
		"CompleteMultipartUpload": func() (any, func() error) {
			v := &completion{}
			return v, func() error { _, err := v.choices(); return err }
		},
		"AccessControlPolicy": func() (any, func() error) {
			v := &accessControlPolicy{}
			return v, func() error { _, err := v.acl("owner"); return err }
		},
		"ObjectLockConfiguration": func() (any, func() error) {
			v := &lockConfiguration{}
			return v, func() error { _, err := v.retention(); return err }
		},
	}
}

func validDocuments() []string {
	return []string{
		`<LifecycleConfiguration xmlns="` + namespace + `"><Rule><ID>a</ID><Status>Enabled</Status><Filter><And><Prefix>a&amp;</Prefix><Tag><Key>k</Key><Value/></Tag>
			<ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter><Expiration><Date>2030-01-01T00:00:00+24:00</Date></Expiration></Rule></LifecycleConfiguration>`,
		`<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod><MaxAgeSeconds>1</MaxAgeSeconds></CORSRule></CORSConfiguration>`,
		xmlDeclaration + `<Delete><Quiet>true</Quiet><Object><Key> a&#xD;</Key><VersionId>null</VersionId></Object></Delete>`,
		`<Tagging><TagSet><Tag><Key>b</Key><Value><![CDATA[<]]></Value></Tag><Tag><Key>a</Key></Tag></TagSet></Tagging>`,
		`<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"a"</ETag><ChecksumCRC32>AAAAAA==</ChecksumCRC32></Part></CompleteMultipartUpload>`,
		`<AccessControlPolicy><AccessControlList><Grant><Grantee xsi:type="CanonicalUser"><ID>a</ID></Grantee><Permission>READ</Permission></Grant></AccessControlList></AccessControlPolicy>`,
		`<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>`,
	}
}

// accepted returns the stored form of a document, or nil. A refusal must be the client's fault.
func accepted(t *testing.T, text []byte) []byte {
	for root, fresh := range documents() {
		value, check := fresh()
		err := decodeXML(text, root, value)
		if err == nil {
			err = check()
		}
		if err == nil {
			stored, err := encodeXML(root, value)
			if err != nil {
				t.Fatal(err)
			}
			return stored
		}
		if spell(err).Status == http.StatusInternalServerError {
			t.Fatalf("%s: %v", root, err)
		}
	}
	return nil
}

func TestXMLIsStrict(t *testing.T) {
	for _, text := range validDocuments() {
		if accepted(t, []byte(text)) == nil {
			t.Errorf("refused %s", text)
		}
	}
	for _, text := range []string{
		"", "<Delete>", "<Delete/><Delete/>", `<!DOCTYPE d [<!ENTITY e "x">]><Delete/>`, "<Delete><Quiet>maybe</Quiet></Delete>",
		"<Delete><Object><Key>a</Key><Key>b</Key></Object></Delete>", "<Delete><Object><Key>a<b/></Key></Object></Delete>",
		strings.Repeat("<Delete>", 100_000), "<Delete>" + strings.Repeat("<Object/>", maxXMLElements) + "</Delete>",
	} {
		if accepted(t, []byte(text)) != nil {
			t.Errorf("accepted %.100s", text)
		}
	}
}

// What is accepted must mean the same when it has been stored and is read again.
func FuzzXML(f *testing.F) {
	for _, text := range validDocuments() {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		stored := accepted(t, text)
		if stored == nil || bytes.Contains(stored, []byte("<CompleteMultipartUpload")) { // is never stored
			return
		}
		if again := accepted(t, stored); !bytes.Equal(again, stored) {
			t.Errorf("%s became %s", stored, again)
		}
	})
}
