namespace PeerPigeon.Lab.Programs;

/// <summary>The directory in which the library reports each mesh of one run of a program.</summary>
internal sealed class ProgramStatus
{
    /// <summary>The variable that the library reads.</summary>
    public const string Variable = "PEERPIGEON_LAB_STATUS";

    private const int MaxListed = 10;

    // The library writes every two seconds. An older file is that of a suspended process.
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(15);

    private readonly LabPeer _peer;

    /// <summary>Creates the directory, and removes what an earlier run has left in it.</summary>
    /// <param name="parent">The lab's private directory.</param>
    public ProgramStatus(LabPeer peer, string parent)
    {
        _peer = peer;
        Location = Directory.CreateDirectory(Path.Combine(parent, $"{peer.Name}.status")).FullName;
        foreach (string file in Directory.GetFiles(Location))
            File.Delete(file);
    }

    /// <summary>The value of <see cref="Variable"/>.</summary>
    public string Location { get; }

    /// <summary>Selects one of the program's meshes.</summary>
    /// <param name="room">The name of a room, or else a home network. Null selects the only mesh, or the one in the peer's network.</param>
    /// <returns>The mesh, or why there is none.</returns>
    public (ReportedMesh? Mesh, string? Fault) Find(string? room)
    {
        ReportedMesh[] meshes = ReadAll();
        if (meshes.Length == 0)
            return (null, $"{_peer.Name} reports no mesh; it must run one with version 0.7.0 or later of the library, and inherit {Variable}");
        ReportedMesh? found = room is null
            ? meshes.FirstOrDefault(mesh => meshes.Length == 1 || mesh.Home == _peer.Network.Value)
            : meshes.FirstOrDefault(mesh => mesh.Room == room) ?? meshes.FirstOrDefault(mesh => mesh.Home == room);
        if (found is not null)
            return (found, null);

        IEnumerable<string> names = meshes.Select(mesh => mesh.Room ?? mesh.Home).Order(StringComparer.Ordinal);
        string listed = string.Join(", ", names.Take(MaxListed)) + (meshes.Length > MaxListed ? $" and {meshes.Length - MaxListed} more" : "");
        return (null, room is null
            ? $"{_peer.Name} has the rooms {listed}; choose one with room = NAME"
            : $"{_peer.Name} has no room '{room}'; it has {listed}");
    }

    /// <summary>The network for the timeline: empty if the program has several meshes and none is its own, and null if it has none.</summary>
    public string? FindNetwork() => Find(room: null).Mesh?.Network ?? (ReadAll().Length > 1 ? "" : null);

    private static ReportedMesh? Read(FileInfo file)
    {
        try
        {
            // On Windows, the writer could not otherwise replace the file meanwhile.
            using StreamReader reader = new(file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            return ReportedMesh.Parse(reader.ReadToEnd());
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;        // its mesh has just closed
        }
    }

    // A wrapper script can outlive its program, which then leaves its files behind, but not its lock.
    private static bool IsAbandoned(FileInfo file)
    {
        try
        {
            File.Open($"{file.FullName}.lock", FileMode.Open, FileAccess.Read, FileShare.Read).Dispose();
            return true;
        }
        catch (Exception held) when (held is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    // The newest first, and only that one of each room.
    private ReportedMesh[] ReadAll()
    {
        DateTime oldest = DateTime.UtcNow - MaxAge;
        return
        [
            .. ListFiles()
                .Where(file => file.LastWriteTimeUtc >= oldest && !IsAbandoned(file))
                .OrderByDescending(file => file.LastWriteTimeUtc)
                .Select(Read)
                .OfType<ReportedMesh>()
                .DistinctBy(mesh => (mesh.Room, mesh.Home)),
        ];
    }

    private FileInfo[] ListFiles()
    {
        try
        {
            return new DirectoryInfo(Location).GetFiles("*.json");
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
    }
}
