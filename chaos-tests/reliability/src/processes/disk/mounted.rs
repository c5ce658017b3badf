//! The calls of the kernel, answered from a [`Volume`].

use std::ffi::OsStr;
use std::io;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use fuser::{
    Errno, FallocateFlags, FileAttr, FileHandle, FileType, Filesystem, FopenFlags, Generation,
    INodeNo, LockOwner, Mode, OpenFlags, Owner, RenameFlags, ReplyAttr, ReplyCreate, ReplyData,
    ReplyDirectory, ReplyEmpty, ReplyEntry, ReplyOpen, ReplyStatfs, ReplyWrite, Request,
    SecurityContext, SetAttr, WriteFlags,
};

use super::volume::Volume;
use super::{Shared, Trap};

/// The kernel asks every time: after a power cut everything may be otherwise.
const KEEP: Duration = Duration::ZERO;
const GENERATION: Generation = Generation(0);
const BLOCK_BYTES: u64 = 4_096;

pub(super) struct Mounted(pub(super) Arc<Shared>);

fn attributes(volume: &mut Volume, number: u64) -> io::Result<FileAttr> {
    let is_folder = volume.tree.is_folder(number);
    let (size, changed_at) = match is_folder {
        true => (0, UNIX_EPOCH),
        false => {
            let found = std::fs::metadata(volume.content(number)?.path())?;
            (found.len(), found.modified().unwrap_or(SystemTime::UNIX_EPOCH))
        }
    };
    Ok(FileAttr {
        ino: INodeNo(number),
        size,
        blocks: size.div_ceil(512),
        atime: changed_at,
        mtime: changed_at,
        ctime: changed_at,
        crtime: changed_at,
        kind: if is_folder { FileType::Directory } else { FileType::RegularFile },
        perm: if is_folder { 0o755 } else { 0o644 },
        nlink: u32::try_from(volume.tree.names_of(number)).unwrap_or(1).max(1),
        uid: 0,
        gid: 0,
        rdev: 0,
        blksize: 4_096,
        flags: 0,
    })
}

/// Answers with what was found, or with why not.
macro_rules! answer {
    ($reply:ident, $found:expr, $told:expr) => {
        match $found {
            Ok(found) => $told($reply, found),
            Err(error) => $reply.error(Errno::from(error)),
        }
    };
}

fn entry(reply: ReplyEntry, found: FileAttr) {
    reply.entry(&KEEP, &found, GENERATION);
}

fn done(reply: ReplyEmpty, (): ()) {
    reply.ok();
}

impl Filesystem for Mounted {
    fn lookup(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        let mut disk = self.0.lock();
        let number = disk.volume.tree.find(parent.0, name);
        answer!(reply, number.and_then(|it| attributes(&mut disk.volume, it)), entry);
    }

    fn getattr(&self, _: &Request, ino: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        let found = attributes(&mut self.0.lock().volume, ino.0);
        answer!(reply, found, |reply: ReplyAttr, found| reply.attr(&KEEP, &found));
    }

    fn setattr(
        &self,
        _: &Request,
        ino: INodeNo,
        changes: SetAttr,
        _: Option<FileHandle>,
        _: bool,
        reply: ReplyAttr,
    ) {
        let mut disk = self.0.lock();
        let resized = changes.size.map_or(Ok(()), |size| {
            disk.volume.content(ino.0).and_then(|content| content.set_length(size))
        });
        let found = resized.and_then(|()| attributes(&mut disk.volume, ino.0));
        answer!(reply, found, |reply: ReplyAttr, found| reply.attr(&KEEP, &found));
    }

    fn mkdir(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        _: Mode,
        _: Mode,
        _: Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        let mut disk = self.0.lock();
        let made = disk.felt(|volume| volume.make_folder(parent.0, name));
        answer!(reply, made.and_then(|it| attributes(&mut disk.volume, it)), entry);
    }

    fn unlink(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        answer!(reply, self.0.lock().volume.remove(parent.0, name), done);
    }

    fn rmdir(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        answer!(reply, self.0.lock().volume.remove(parent.0, name), done);
    }

    fn rename(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        newparent: INodeNo,
        newname: &OsStr,
        flags: RenameFlags,
        _: Option<Owner>,
        reply: ReplyEmpty,
    ) {
        if !flags.is_empty() {
            return reply.error(Errno::EINVAL);
        }
        let mut disk = self.0.lock();
        let renamed = disk.volume.rename((parent.0, name), (newparent.0, newname));
        answer!(reply, renamed, done);
    }

    fn link(
        &self,
        _: &Request,
        ino: INodeNo,
        newparent: INodeNo,
        newname: &OsStr,
        reply: ReplyEntry,
    ) {
        let mut disk = self.0.lock();
        let linked = disk.felt(|volume| volume.link(ino.0, newparent.0, newname));
        answer!(reply, linked.and_then(|()| attributes(&mut disk.volume, ino.0)), entry);
    }

    fn open(&self, _: &Request, ino: INodeNo, _: OpenFlags, _: bool, reply: ReplyOpen) {
        let mut disk = self.0.lock();
        let opened = disk.volume.content(ino.0).map(|content| content.opened += 1);
        answer!(reply, opened, |reply: ReplyOpen, ()| {
            reply.opened(FileHandle(0), FopenFlags::empty());
        });
    }

    fn create(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        _: Mode,
        _: Mode,
        _: OpenFlags,
        _: bool,
        _: Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyCreate,
    ) {
        let mut disk = self.0.lock();
        let created = disk.felt(|volume| {
            let number = volume.create(parent.0, name)?;
            volume.content(number)?.opened += 1;
            attributes(volume, number)
        });
        answer!(reply, created, |reply: ReplyCreate, found| {
            reply.created(&KEEP, &found, GENERATION, FileHandle(0), FopenFlags::empty());
        });
    }

    fn release(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        _: OpenFlags,
        _: Option<LockOwner>,
        _: bool,
        reply: ReplyEmpty,
    ) {
        let mut disk = self.0.lock();
        if let Ok(content) = disk.volume.content(ino.0) {
            content.opened = content.opened.saturating_sub(1);
            if content.opened == 0 {
                disk.volume.forget_nameless();
            }
        }
        reply.ok();
    }

    fn read(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        size: u32,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        let mut disk = self.0.lock();
        let found = disk.volume.content(ino.0).and_then(|it| it.read(offset, size as usize));
        answer!(reply, found, |reply: ReplyData, found: Vec<u8>| reply.data(&found));
    }

    fn write(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        data: &[u8],
        _: WriteFlags,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        let written = self.0.lock().felt(|volume| volume.write(ino.0, offset, data));
        answer!(reply, written, |reply: ReplyWrite, ()| {
            reply.written(u32::try_from(data.len()).unwrap_or(0));
        });
    }

    fn flush(&self, _: &Request, _: INodeNo, _: FileHandle, _: LockOwner, reply: ReplyEmpty) {
        reply.ok();
    }

    fn fsync(&self, _: &Request, ino: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        let mut disk = self.0.lock();
        match disk.trap {
            Some(Trap::SyncHangs) => {
                disk.sprung += 1;
                disk.held.push((ino.0, reply));
            }
            Some(Trap::SyncFails) => {
                disk.sprung += 1;
                reply.error(Errno::EIO);
            }
            Some(Trap::SyncTakes(delay)) => {
                disk.sprung += 1;
                let shared = self.0.clone();
                thread::spawn(move || {
                    thread::sleep(delay);
                    shared.lock().volume.sync(ino.0);
                    reply.ok();
                });
            }
            Some(Trap::Full) | None => {
                disk.volume.sync(ino.0);
                reply.ok();
            }
        }
    }

    fn fsyncdir(
        &self,
        request: &Request,
        ino: INodeNo,
        handle: FileHandle,
        datasync: bool,
        reply: ReplyEmpty,
    ) {
        self.fsync(request, ino, handle, datasync, reply);
    }

    fn fallocate(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        length: u64,
        mode: FallocateFlags,
        reply: ReplyEmpty,
    ) {
        // Room alone changes nothing that a node could read.
        let keeps_length = mode.contains(FallocateFlags::FALLOC_FL_KEEP_SIZE);
        let end = offset.saturating_add(length);
        let done_so = self.0.lock().felt(|volume| {
            volume.room()?;
            let content = volume.content(ino.0)?;
            if keeps_length || content.length()? >= end { Ok(()) } else { content.set_length(end) }
        });
        answer!(reply, done_so, done);
    }

    fn readdir(
        &self,
        _: &Request,
        ino: INodeNo,
        _: FileHandle,
        offset: u64,
        mut reply: ReplyDirectory,
    ) {
        let disk = self.0.lock();
        let names = match disk.volume.tree.folder(ino.0) {
            Ok(names) => names,
            Err(error) => return reply.error(Errno::from(error)),
        };
        // The number behind a file's own stays right when others are removed meanwhile.
        let mut listed: Vec<_> = names.iter().map(|(name, number)| (*number, name)).collect();
        listed.sort_unstable();
        for (number, name) in listed.into_iter().filter(|(number, _)| *number >= offset) {
            let is_folder = disk.volume.tree.is_folder(number);
            let kind = if is_folder { FileType::Directory } else { FileType::RegularFile };
            if reply.add(INodeNo(number), number + 1, kind, name) {
                break;
            }
        }
        reply.ok();
    }

    fn statfs(&self, _: &Request, _: INodeNo, reply: ReplyStatfs) {
        let is_full = self.0.lock().volume.is_full;
        let (all, free) = self.0.room().unwrap_or_default();
        let free = if is_full { 0 } else { free / BLOCK_BYTES };
        let block = u32::try_from(BLOCK_BYTES).unwrap_or(u32::MAX);
        reply.statfs(all / BLOCK_BYTES, free, free, 1 << 20, 1 << 20, block, 255, block);
    }
}
