using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage;

/// <summary>The owner and identity of a file, which .NET does not expose: Linux's <c>struct statx</c>, the same on every architecture.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
internal readonly struct UnixFileStatus
{
    private const int CurrentDirectory = -100, NoFollow = 0x100, EmptyPath = 0x1000;
    private const uint BasicFields = 0x7ff;
    private const int TypeMask = 0xf000, DirectoryType = 0x4000, LinkType = 0xa000;

    [FieldOffset(16)] public readonly uint Links;
    [FieldOffset(20)] public readonly uint User;
    [FieldOffset(24)] public readonly uint Group;
    [FieldOffset(28)] public readonly ushort Mode;
    [FieldOffset(32)] public readonly ulong Inode;
    [FieldOffset(40)] public readonly ulong Length;
    [FieldOffset(136)] public readonly ulong Device;

    public bool IsDirectory => (Mode & TypeMask) == DirectoryType;

    public bool IsSymbolicLink => (Mode & TypeMask) == LinkType;

    public bool BelongsToRoot => User == 0;

    public static UnixFileStatus? Of(string path, bool followsLink) => Read(CurrentDirectory, path, followsLink ? 0 : NoFollow);

    public static UnixFileStatus? Of(SafeFileHandle file) => Read((int)file.DangerousGetHandle(), "", EmptyPath);

    /// <summary>An entry of an open directory. For a link, it is the link itself.</summary>
    public static UnixFileStatus? Of(SafeFileHandle directory, string name) => Read((int)directory.DangerousGetHandle(), name, NoFollow);

    public bool IsSameFile(UnixFileStatus? other) => other?.Inode == Inode && other.Value.Device == Device;

    private static UnixFileStatus? Read(int directory, string path, int flags)
    {
        try
        {
            return Statx(directory, path, flags, BasicFields, out UnixFileStatus status) == 0 ? status : null;
        }
        catch (EntryPointNotFoundException)
        {
            // musl has it only from version 1.2.5.
            return null;
        }
    }

    [DllImport("libc", EntryPoint = "statx", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Statx(int directory, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask, out UnixFileStatus status);
}
