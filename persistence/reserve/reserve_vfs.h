#pragma once
// Lets a SQLite database use the disk reserve of the directory that it is in (disk_reserve.h).

namespace coney::sqlite {

// The name of a VFS that works like SQLite's default one. When the disk is full, it releases a
// piece of the reserve and repeats the operation. Any thread.
const char* reserve_vfs();

}  // namespace coney::sqlite
