package s3

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"holdfast/bucket/accesskeys"
)

const (
	usualPolicy = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::shop/a/*"}]}`
	listPolicy  = ` { "Statement" : { "Sid" : "", "Effect" : "Allow", "Principal" : { "AWS" : [ "*" ] }, "Action" : [ "s3:ListBucket" ],
		"Resource" : [ "arn:aws:s3:::shop" ], "Condition" : { "StringLike" : { "s3:prefix" : [ "a/*" ] } } } }`
)

func TestPoliciesThatAreAccepted(t *testing.T) {
	both := strings.NewReplacer(`"s3:GetObject"`, `["s3:GetObject","S3:LISTBUCKET"]`, `"arn:aws:s3:::shop/a/*"`, `["arn:aws:s3:::shop/*","arn:aws:s3:::shop"]`)
	for text, want := range map[string][]opening{
		usualPolicy: {{accesskeys.Read, "a/", false}},
		strings.Replace(usualPolicy, "a/*", "logo", 1):   {{accesskeys.Read, "logo", true}},
		both.Replace(usualPolicy):                        {{accesskeys.Read, "", false}, {accesskeys.List, "", false}},
		listPolicy:                                       {{accesskeys.List, "a/", false}},
		strings.Replace(listPolicy, "Like", "Equals", 1): {{accesskeys.List, "a/*", false}},
	} {
		if got, err := parsePolicy([]byte(text), "shop"); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s opens %v, want %v: %v", text, got, want, err)
		}
	}
}

func TestOtherPoliciesAreRefusedWhole(t *testing.T) {
	const invalid, unknown = http.StatusBadRequest, http.StatusNotImplemented
	for _, c := range []struct {
		policy, from, to string
		status           int
	}{
		{usualPolicy, "Allow", "Deny", unknown},
		{usualPolicy, "}]", `},{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::shop/a/b"}]`, unknown},
		{usualPolicy, `"*"`, `{"AWS":["*","app"]}`, unknown},
		{usualPolicy, `"*"`, `{"Service":"*"}`, unknown},
		{usualPolicy, `"Principal"`, `"NotPrincipal"`, unknown},
		{usualPolicy, `"Effect"`, `"effect":"Deny","Effect"`, unknown},
		{usualPolicy, `"Effect"`, `"Condition":{"IpAddress":{"aws:SourceIp":"192.0.2.0/24"}},"Effect"`, unknown},
		{usualPolicy, `"Effect"`, `"Condition":{"StringLike":{"s3:prefix":"a/b"}},"Effect"`, unknown},
		{usualPolicy, `"s3:GetObject"`, `["s3:GetObject","s3:PutObject"]`, unknown},
		{usualPolicy, "GetObject", "Get*", unknown},
		{usualPolicy, "a/*", "*.png", unknown},
		{usualPolicy, "a/*", "a?/*", unknown},
		{usualPolicy, "a/*", "${aws:username}/*", unknown},
		{usualPolicy, "2012", "2030", unknown},
		{listPolicy, "s3:prefix", "aws:Referer", unknown},
		{listPolicy, "StringLike", "StringNotLike", unknown},
		{listPolicy, `"StringLike"`, `"StringEquals":{"s3:prefix":"b"},"StringLike"`, unknown},
		{usualPolicy, `"Effect"`, `"Effect":"Deny","Effect"`, invalid},
		{usualPolicy, `"Principal":"*",`, "", invalid},
		{usualPolicy, "shop/", "shop2/", invalid},
		{usualPolicy, "shop/a/*", "shop", invalid},
		{usualPolicy, "]}", "]}{}", invalid},
		{listPolicy, `"a/*"`, "null", invalid},
		{`{"Statement":[]}`, "", "", invalid},
		{"", "", "", invalid},
	} {
		text := strings.Replace(c.policy, c.from, c.to, 1)
		if got, err := parsePolicy([]byte(text), "shop"); err == nil || got != nil || spell(err).Status != c.status {
			t.Errorf("%s opens %v, want the status %d: %v", text, got, c.status, err)
		}
	}
}

// A policy that is accepted means the same after another program has read and written its JSON.
func FuzzPolicy(f *testing.F) {
	f.Add([]byte(usualPolicy))
	f.Add([]byte(listPolicy))
	f.Fuzz(func(t *testing.T, text []byte) {
		first, err := parsePolicy(text, "shop")
		var value any
		if err != nil || json.Unmarshal(text, &value) != nil { // a number may be too large
			return
		}
		again, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		if second, err := parsePolicy(again, "shop"); err != nil || len(first) == 0 || !slices.Equal(first, second) {
			t.Errorf("%s opens %v, and %s opens %v: %v", text, first, again, second, err)
		}
	})
}
