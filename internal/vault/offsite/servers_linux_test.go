//go:build slow

package offsite

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"holdfast/internal/dev/effort"
	"holdfast/internal/vault/offsite/remote"
	"holdfast/internal/vault/offsite/remote/remotetest"
)

// This file tries the storage and the proof of its locks against servers that others have written, on loopback.

var serverKey = remote.Credentials{AccessKey: "test-key", SecretKey: "secret-of-the-test"}

func freePort(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
}

// serve runs a program until the test ends.
func serve(t *testing.T, env []string, program string, args ...string) {
	effort.Slow(t)
	if _, err := exec.LookPath(program); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	log, err := os.Create(filepath.Join(dir, "log"))
	must(t, err)
	c := exec.Command(program, args...)
	c.Dir, c.Stdout, c.Stderr, c.SysProcAttr = dir, log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	c.Env = append(env, "HOME="+dir, "PATH="+os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true")
	must(t, c.Start())
	t.Cleanup(func() {
		c.Process.Kill()
		c.Wait()
		if said, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("%s", said[max(0, len(said)-2000):])
		}
		log.Close()
	})
}

func await(t *testing.T, ready func() error) {
	t.Helper()
	for deadline := time.Now().Add(3 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		if err := ready(); err == nil || time.Now().After(deadline) {
			must(t, err)
			return
		}
	}
}

func connect(t *testing.T, address string, key remote.Credentials) remote.Conn {
	a, err := remote.ParseAddress(address)
	must(t, err)
	c, err := remote.Open(a, key, remote.Options{Now: time.Now})
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

func tryServer(t *testing.T, host string) {
	client, err := minio.New(host, &minio.Options{Creds: credentials.NewStaticV4(serverKey.AccessKey, serverKey.SecretKey, ""), MaxRetries: 1})
	must(t, err)
	await(t, func() error { return client.MakeBucket(t.Context(), "plain", minio.MakeBucketOptions{}) })
	must(t, client.MakeBucket(t.Context(), "locked", minio.MakeBucketOptions{ObjectLocking: true}))
	for bucket, want := range map[string]error{"locked": nil, "plain": ErrUnproved} {
		s := connect(t, "s3:http://"+host+"/"+bucket+"/folder", serverKey)
		remotetest.Suite(t, s, want == nil)
		if mayDelete, err := tryAccess(t.Context(), s); err != nil || !mayDelete {
			t.Errorf("%s: %t, %v", bucket, mayDelete, err)
		}
		if err := proveLocks(t.Context(), s, time.Now()); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", bucket, err, want)
		}
	}
	wrong := remote.Credentials{AccessKey: serverKey.AccessKey, SecretKey: "another"}
	if _, err := tryAccess(t.Context(), connect(t, "s3:http://"+host+"/locked", wrong)); !errors.Is(err, remote.ErrRefused) {
		t.Errorf("with a wrong key: %v", err)
	}
}

func TestMinIO(t *testing.T) {
	host := "127.0.0.1:" + freePort(t)
	serve(t, []string{
		"MINIO_ROOT_USER=" + serverKey.AccessKey, "MINIO_ROOT_PASSWORD=" + serverKey.SecretKey,
		"MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off",
	}, "minio", "server", "--quiet", "--address", host, "disk")
	tryServer(t, host)
}

func TestSeaweedFS(t *testing.T) {
	port := freePort(t)
	args := []string{
		"server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.volumeSizeLimitMB=16", "-volume.max=100",
		"-s3", "-s3.port=" + port, "-s3.port.iceberg=0", "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
	}
	for _, flag := range []string{"master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port.grpc"} {
		args = append(args, fmt.Sprintf("-%s=%s", flag, freePort(t)))
	}
	serve(t, []string{remote.EnvAccessKey + "=" + serverKey.AccessKey, remote.EnvSecretKey + "=" + serverKey.SecretKey}, "weed", args...)
	tryServer(t, "127.0.0.1:"+port)
}
