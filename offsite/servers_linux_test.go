//go:build slow

package offsite_test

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
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

// This file tries the suite of behaviour against servers that others have written, on loopback.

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

// tryServer makes a bucket with locks and one without, and wants both to behave.
func tryServer(t *testing.T, host string, key remote.Credentials) {
	client, err := minio.New(host, &minio.Options{Creds: credentials.NewStaticV4(key.AccessKey, key.SecretKey, ""), MaxRetries: 1})
	must(t, err)
	await(t, func() error { return client.MakeBucket(t.Context(), "plain", minio.MakeBucketOptions{}) })
	must(t, client.MakeBucket(t.Context(), "locked", minio.MakeBucketOptions{ObjectLocking: true}))
	c := newCustomer(t)
	c.copyToDisk(t)
	for bucket, locks := range map[string]bool{"locked": true, "plain": false} {
		storage := c.at(t, "http://"+host+"/"+bucket+"/suite", remote.Open)
		storage.key = key
		remotetest.Suite(t, storage.open(), locks)
		copied := c.at(t, "http://"+host+"/"+bucket+"/my+copy", remote.Open)
		copied.key = key
		copied.behaves(locks)
	}
	wrong := c.at(t, "http://"+host+"/locked", remote.Open)
	wrong.key = remote.Credentials{AccessKey: key.AccessKey, SecretKey: "another"}
	if _, err := wrong.try(); !errors.Is(err, remote.ErrRefused) {
		t.Errorf("with a wrong key: %v", err)
	}
}

func TestMinIO(t *testing.T) {
	host := "127.0.0.1:" + freePort(t)
	serve(t, []string{
		"MINIO_ROOT_USER=" + serverKey.AccessKey, "MINIO_ROOT_PASSWORD=" + serverKey.SecretKey,
		"MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off",
	}, "minio", "server", "--quiet", "--address", host, "disk")
	tryServer(t, host, serverKey)
	staysInItsFolder(t, "http://"+host+"/locked", remote.Open)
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
	tryServer(t, "127.0.0.1:"+port, serverKey)
}
