package servecmd

import (
	"runtime"

	"holdfast/app/messages"
	"holdfast/bucket/accesskeys"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
)

// region is what clients are told. The endpoint accepts any.
const region = "us-east-1"

// printKey prints what a client needs. A key without its secret is only confirmed.
func printKey(a *cli.App, k accesskeys.Key, endpoint string) error {
	m := messages.KeyAdded{AccessKey: messageOf(k), Secret: k.Secret, Endpoint: endpoint, Region: region}
	a.Report(m, func() {
		if k.Secret == "" {
			a.Printf("added access key %s (%s) with the rights: %s\n", k.Name, k.ID, rightsOf(m.AccessKey))
		} else {
			a.Printf("# access key %s, with the rights: %s\n# the secret is shown only this once\n", k.Name, rightsOf(m.AccessKey))
			printVariables(a, k.ID, k.Secret, endpoint)
			a.Printf("# then try: aws --endpoint-url %s s3 %s\n", shell.Quote(endpoint), firstCommand(k))
		}
	})
	return a.Written(nil, remedy.Stepf("free disk space, remove the key and add it again: %v", remedy.Command{"s3", "key", "remove", k.Name}))
}

// printVariables prints lines for a shell. It leaves out an empty endpoint.
func printVariables(a *cli.App, id, secret, endpoint string) {
	for _, v := range [][2]string{
		{"AWS_ACCESS_KEY_ID", id}, {"AWS_SECRET_ACCESS_KEY", secret},
		{"AWS_REGION", region}, {"AWS_DEFAULT_REGION", region}, // the JavaScript SDK reads only the first, and boto3 only the second
		{"AWS_ENDPOINT_URL", endpoint},
	} {
		switch {
		case v[1] == "":
		case runtime.GOOS == "windows":
			a.Printf("$env:%s = '%s'\n", v[0], v[1])
		default:
			a.Printf("export %s=%s\n", v[0], shell.Quote(v[1]))
		}
	}
}

func firstCommand(k accesskeys.Key) string {
	if k.CreateBuckets {
		return "mb s3://photos"
	}
	return "ls"
}
