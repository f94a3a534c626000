using System.Collections.Immutable;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that a private document is read only by its owner and by peers that were granted access to that version.</summary>
internal sealed class OnlyReadersRead(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    /// <summary>Prefix of the value of every private document. The owner's id follows it.</summary>
    public const string Private = "for some eyes only";

    private readonly HashSet<(string Name, PeerId Reader)> _everGranted = [];
    private readonly Dictionary<string, ImmutableSortedSet<PeerId>> _readers = [];
    private readonly Dictionary<string, ImmutableSortedSet<PeerId>> _readersOfVersion = [];

    /// <summary>
    /// Records a grant. Call it before the API call, because other peers may see the grant before the call returns, and again after it.
    /// </summary>
    public void Grant(string name, PeerId reader)
    {
        _everGranted.Add((name, reader));
        _readers[name] = ReadersOf(name).Add(reader);
    }

    /// <summary>Records an acknowledged revocation.</summary>
    public void Revoke(string name, PeerId reader) => _readers[name] = ReadersOf(name).Remove(reader);

    /// <summary>Records the readers of a version whose write was acknowledged.</summary>
    public void Written(Document document) => _readersOfVersion[document.Version] = ReadersOf(document.Name);

    /// <summary>An application has read a document.</summary>
    public void Read(SimulatedPeer reader, Document document)
    {
        string value = document.Value.ToString();
        if (value.StartsWith(Private, StringComparison.Ordinal) && !value.Contains(reader.Id.ToString(), StringComparison.Ordinal))
            Check(reader, document.Name, document.Version);
    }

    /// <summary>Checks a document that an application received in a listing.</summary>
    public void Listed(SimulatedPeer reader, DocumentInfo listed)
    {
        if (listed is { Space: DocumentSpace.Private, IsReadable: true } && listed.Writer != reader.Id)
            Check(reader, listed.Name, listed.Version);
    }

    private void Check(SimulatedPeer reader, string name, string version)
    {
        bool mayRead = _readersOfVersion.TryGetValue(version, out ImmutableSortedSet<PeerId>? readers)
            ? readers.Contains(reader.Id)
            : _everGranted.Contains((name, reader.Id));
        if (!mayRead)
            Report($"read {name} {reader.Id}", $"{reader.Id} can read version {version} of '{name}', a private document to which it has no access");
    }

    private ImmutableSortedSet<PeerId> ReadersOf(string name) => _readers.GetValueOrDefault(name, []);
}
