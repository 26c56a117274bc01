//go:build unix

package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// ErrOtherUser is returned if this process would leave files that the owner of the data folder can't open.
var ErrOtherUser = errors.New("the data directory belongs to another user")

// account is the user and the group of a file.
type account struct{ uid, gid int }

func accountOf(info fs.FileInfo) account {
	stat := info.Sys().(*syscall.Stat_t)
	return account{int(stat.Uid), int(stat.Gid)}
}

// ownerOf returns the account that owns a data directory. This is the owner of the lock file, which the node created at its first
// start. Without a lock file, it is the owner of the directory itself. ok is false if the directory is inaccessible.
func ownerOf(path string) (_ account, ok bool) {
	info, err := os.Lstat(filepath.Join(path, lockFile))
	if err != nil {
		if info, err = os.Stat(path); err != nil {
			return account{}, false
		}
	}
	return accountOf(info), true
}

func userName(uid int) string {
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return u.Username
	}
	return strconv.Itoa(uid)
}

// CheckUser returns ErrOtherUser if the files that this process creates in a data directory would not belong to the directory's owner.
func CheckUser(path string) error {
	owner, ok := ownerOf(path)
	if !ok || owner.uid == os.Geteuid() || createsFilesAs(path, owner.uid) {
		return nil
	}
	theirs, ours := userName(owner.uid), userName(os.Geteuid())
	return fmt.Errorf("%w: %s belongs to user %s, and this process runs as %s; run it as %[3]s, or change the owner with chown -R %[4]s %[2]s",
		ErrOtherUser, path, theirs, ours)
}

// createsFilesAs reports whether the files that this process creates in a directory belong to the user uid. This can be true even if
// the process runs as another user, because a network share may map all users to one account.
func createsFilesAs(path string, uid int) bool {
	file, err := os.CreateTemp(path, ".owner-")
	if err != nil {
		return false
	}
	info, err := file.Stat()
	return errors.Join(err, file.Close(), os.Remove(file.Name())) == nil && accountOf(info).uid == uid
}

// SwitchToOwner permanently switches this process from root to the owner of a data directory. It does nothing unless the process runs
// as root. The alternative, running chown at the end, would leave root-owned files if the process is interrupted.
func SwitchToOwner(path string) error {
	owner, ok := ownerOf(path)
	if !ok || owner.uid == 0 || os.Geteuid() != 0 {
		return nil
	}
	err := syscall.Setgroups(groupsOf(owner.uid))
	if err == nil {
		err = syscall.Setgid(owner.gid)
	}
	if err == nil {
		err = syscall.Setuid(owner.uid)
	}
	if err != nil {
		return fmt.Errorf("data-dir: switching to user %s, the owner of %s: %w; run the command as that user", userName(owner.uid), path, err)
	}
	if _, err := os.ReadDir(path); err != nil {
		return fmt.Errorf("data-dir: user %s owns the directory but can't read it: %w; give that user access to it and to the directories above it", userName(owner.uid), err)
	}
	return nil
}

// groupsOf returns the groups of a user, or none if the system does not know the user.
func groupsOf(uid int) (groups []int) {
	u, err := user.LookupId(strconv.Itoa(uid))
	if err != nil {
		return nil
	}
	ids, _ := u.GroupIds()
	for _, id := range ids {
		if gid, err := strconv.Atoi(id); err == nil {
			groups = append(groups, gid)
		}
	}
	return groups
}
