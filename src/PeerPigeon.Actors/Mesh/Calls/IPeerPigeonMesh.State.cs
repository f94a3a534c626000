using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

public partial interface IPeerPigeonMesh
{
    /// <summary>Restores a backup into the state directory of a stopped peer, or into a new one (docs/operate/state.md).</summary>
    /// <remarks>
    /// The whole file is verified first. The state that the directory held moves to <see cref="MeshBackup.PreviousPath"/>, and other files stay.
    /// If the call fails or is cancelled, the state is unchanged.
    /// </remarks>
    /// <param name="file">A file that <see cref="BackUpAsync(string, CancellationToken)"/> or <c>pigeon backup</c> wrote.</param>
    /// <param name="statePath">The state directory. It is created if necessary. A relative path starts at the current directory.</param>
    /// <param name="cancellationToken">Cancels the restore.</param>
    /// <exception cref="InvalidDataException">The file is not a backup, is damaged or incomplete, or is from a later version.</exception>
    /// <exception cref="IOException">The directory is in use or cannot be written, or the file cannot be read.</exception>
    static Task<MeshBackup> RestoreAsync(string file, string statePath, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(file);
        ArgumentException.ThrowIfNullOrWhiteSpace(statePath);
        return StateRestore.RunAsync(Path.GetFullPath(file), Path.GetFullPath(statePath), cancellationToken);
    }

    /// <summary>Writes the state directory to a private file, while the peer keeps running (docs/operate/state.md).</summary>
    /// <remarks>
    /// The backup has every write that completed before the call, and the peer's keys, but not the recovery key. An existing file is replaced only
    /// when the new one is complete and verified. Unless it is a backup that the new one supersedes, it moves to
    /// <see cref="MeshBackup.PreviousPath"/>.
    /// </remarks>
    /// <param name="file">The file. Its directory must exist.</param>
    /// <param name="cancellationToken">Cancels the backup, which leaves no file behind.</param>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.NoState"/>: the peer has no state directory; <see cref="MeshErrors.StoreFull"/>: a database cannot be opened.
    /// </exception>
    /// <exception cref="IOException">The file cannot be written, or the peer stopped meanwhile.</exception>
    Task<MeshBackup> BackUpAsync(string file, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(file);
        return BackupTarget.WriteAsync(Path.GetFullPath(file), stream => BackUpAsync(stream, cancellationToken), cancellationToken);
    }

    /// <summary>Writes a backup to a stream, which stays open and need not be seekable. The backup holds the peer's keys unencrypted.</summary>
    /// <inheritdoc cref="BackUpAsync(string, CancellationToken)" path="/exception" />
    Task<MeshBackup> BackUpAsync(Stream destination, CancellationToken cancellationToken = default);

    /// <summary>Empties <see cref="MeshStatus.StorageLosses"/>, once an operator has dealt with them. The damaged files are kept.</summary>
    /// <returns>The losses that were cleared.</returns>
    /// <exception cref="MeshException"><see cref="MeshErrors.StoreFull"/>: the state directory cannot be written.</exception>
    Task<ImmutableArray<string>> ClearStorageLossesAsync(CancellationToken cancellationToken = default) =>
        Task.FromResult(ImmutableArray<string>.Empty);

    /// <summary>What needs an operator at this peer, each with its remedy. Health checks, <c>pigeon status</c> and the dashboard show it.</summary>
    IReadOnlyList<MeshStatus.Problem> GetProblems() => [];

    /// <summary>The members of the home network, online or not, including this peer. Offline and troubled members come first.</summary>
    /// <remarks>
    /// It is complete at servers, and in a managed network at all members but the leaves that are no admins. An ordinary member of another
    /// network keeps no table; use <see cref="FindMembers"/> there.
    /// </remarks>
    IReadOnlyList<MeshMembers.Entry> GetMemberTable() => [];

    /// <summary>Removes absent members from this peer's member table, and from the addressees of its later durable messages to all.</summary>
    /// <remarks>Waiting messages, and the ids that names are pinned to, stay. A member that returns belongs again.</remarks>
    /// <param name="members">A name, an id, or a tag, which selects only the members that are absent.</param>
    /// <param name="cancellationToken">Stops waiting for the result.</param>
    /// <returns>The members that were forgotten; none if no remembered member matches.</returns>
    /// <exception cref="MeshException">
    /// <see cref="MeshErrors.Conflict"/>: the one member is present, or the network is managed; <see cref="MeshErrors.BadName"/>: another kind of
    /// selection; <see cref="MeshErrors.StoreFull"/>: the change cannot be saved.
    /// </exception>
    Task<IReadOnlyList<PeerId>> ForgetMembersAsync(To members, CancellationToken cancellationToken = default);

    /// <summary>Measures the round trip to a member that has a name, tags or endpoints. It needs no right, and runs no handler.</summary>
    /// <exception cref="MeshException">It cannot be reached. The message names the step that fails.</exception>
    Task<MeshMembers.Pong> PingAsync(To member, CancellationToken cancellationToken = default);
}
