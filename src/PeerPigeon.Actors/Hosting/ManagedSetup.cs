using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Creates a managed network, and opens one from a state directory or an invitation.</summary>
internal static class ManagedSetup
{
    public const string RecoveryKeyName = "recovery.key";

    private const string PemLabel = "PRIVATE KEY";

    /// <summary>Opens the managed network of a peer, and returns the options with the additions from its profile.</summary>
    /// <returns>A null network, and the same options, if the peer is in none.</returns>
    /// <exception cref="ValidationException">An option contradicts the profile.</exception>
    public static (ManagedNetwork? Network, PeerOptions Options) Open(
        PeerOptions options, IRosterStore store, IPeerKey key, ISignatureVerifier verifier, Random random)
    {
        SavedProfile? saved = store.ReadProfile() is { } text ? SavedProfile.Parse(text) : null;
        Invitation? given = string.IsNullOrWhiteSpace(options.Invitation) ? null : ParseInvitation(options.Invitation);
        if ((saved?.Profile ?? given?.Profile) is not { } profile)
            return (null, options);
        bool hasRoster = saved is not null && (saved.Invitation is null || store.ReadLog().Count > 0);
        if (hasRoster && given is not null)
            RequireSameMember(given.Profile, profile);

        profile = hasRoster ? profile : given?.Profile ?? profile;
        bool addsHubs = options is { AddsToSavedHubs: true, SignalingUrl: null };

        // The options of a new machine may be older than the last move of the hubs, and its invitation is not.
        IEnumerable<Uri> reserve = hasRoster ? saved!.Reserve : (given ?? saved?.Invitation)?.Profile.Hubs ?? [];
        profile = options.Hubs.IsEmpty || addsHubs ? profile : profile with { Hubs = options.Hubs };
        PeerOptions effective = Apply(profile, options);
        ManagedNetwork network = new(profile, store, key, verifier, random) { HubToken = options.HubToken };
        network.Hubs.HasTokenOption = options.HubToken is not null || options.HubTokenProvider is not null;
        network.Hubs.Additional = addsHubs ? options.Hubs : [];
        network.Hubs.Reserve = [.. reserve];
        effective = effective with { SignalingUrl = network.Hubs.All.FirstOrDefault(), SignalingUrls = [.. network.Hubs.All] };

        Invitation? invitation = given ?? saved?.Invitation;
        bool isPending = invitation is not null && !network.HasUsed(key.Id, invitation.Statement);
        network.Admission.Invitation = isPending ? invitation : null;

        string json = new SavedProfile(profile, isPending ? invitation : null) { Reserve = network.Hubs.Reserve }.ToJson();
        if (json != saved?.ToJson())
            store.WriteProfile(json);
        return (network, effective);
    }

    /// <summary>Enforces <see cref="MeshOptions.RequireManagedNetwork"/>.</summary>
    /// <exception cref="ValidationException">It is set, and the peer has neither a roster nor an invitation.</exception>
    public static void CheckRequirement(PeerOptions options, bool isManaged)
    {
        if (options.RequireManagedNetwork && !isManaged)
            throw new ValidationException($"RequireManagedNetwork: {DescribeMissingState(options.StatePath)}");
    }

    private static string DescribeMissingState(string? statePath) => statePath is null
        ? "a member of a managed network needs its state directory; set StatePath (--state)"
        : $"state directory '{statePath}' has no managed network, and no invitation is given; check the path and its volume, restore a backup, "
            + "or ask an admin for an invitation (`pigeon invite --replace`)";

    /// <summary>Creates a network whose only member and admin is this peer.</summary>
    /// <param name="options">Its name, hubs and, to adopt a private network, that network's key.</param>
    /// <param name="store">An empty store.</param>
    /// <param name="keys">This peer's key, the recovery key and their verifier.</param>
    /// <param name="random">A cryptographically secure source.</param>
    public static void Create(
        PeerOptions options, IRosterStore store, (IPeerKey Own, IPeerKey Recovery, ISignatureVerifier Verifier) keys, Random random,
        DateTimeOffset now)
    {
        NetworkKey? adopted = options.NetworkKey is null ? null : EffectiveMeshOptions.KeyOf(options);
        NetworkProfile profile = new(
            NetworkName.Parse(options.NetworkNameOrDefault), keys.Recovery.Id, (adopted ?? NetworkKey.Create(random)).Meeting, options.Hubs,
            Labels.NormalizeName(options.Name!));
        ManagedNetwork network = new(profile, store, keys.Own, keys.Verifier, random);
        new RosterAdministration(network, now.ToUnixTimeMilliseconds).Promote(keys.Recovery);
        if (adopted is not null)
            network.Adopt(adopted);
        if (network.Fault is { } fault)
            throw new IOException(fault);
        store.WriteProfile(new SavedProfile(profile, Invitation: null).ToJson());
    }

    /// <summary>Checks the options of <see cref="Create"/>.</summary>
    /// <exception cref="ValidationException">One is missing or invalid.</exception>
    public static void ValidateFounder(PeerOptions options)
    {
        OptionRules.Validate(options);
        if (options.StatePath is null)
            throw new ValidationException("StatePath: a managed network needs a state directory for its roster");
        if (options.NetworkName is null || NetworkName.Parse(options.NetworkNameOrDefault).IsGlobal)
            throw new ValidationException("NetworkName: the network 'global' is public; give the managed network a name of its own");
        if (RosterNames.ValidateName(options.Name) is { } badName)
            throw new ValidationException($"Name: {badName}");
        if (options.Invitation is not null || options.PeerId is not null)
            throw new ValidationException("Invitation and PeerId cannot be used to create a network; omit them");
        if (options.Hubs.IsEmpty && options.LanDiscovery != true)
            throw new ValidationException("SignalingUrl: members need a hub to find each other, or LanDiscovery");
    }

    /// <inheritdoc cref="MeshRoster.CreateNetwork" />
    public static string CreateIn(PeerOptions options, string? recoveryKeyPath)
    {
        ValidateFounder(options);
        string directory = Path.GetFullPath(UserPath.ExpandHome(options.StatePath!));
        string keyFile = Path.GetFullPath(UserPath.ExpandHome(recoveryKeyPath ?? Path.Combine(directory, RecoveryKeyName)));
        using PeerState state = PeerState.Open(directory);
        if (RosterFiles.ExistIn(directory))
            throw new IOException($"state directory '{directory}' already belongs to a managed network; choose another directory");
        if (Path.Exists(keyFile))
            throw new IOException($"'{keyFile}' exists, and may be another network's recovery key; move it away, or choose another path");

        RequireOwnDocuments(directory, options);

        // The key comes first and the profile last, so that a crash leaves no network without its key.
        using var recovery = EcdsaPeerKey.Create();
        PrivateFiles.WriteAtomically(
            keyFile, Encoding.ASCII.GetBytes(PemEncoding.WriteString(PemLabel, recovery.Export()) + "\n"), replace: false, inherits: false);

        // A log without a profile is left by such a crash, but also by a lost network.json, and then it has that network's message keys.
        string log = Path.Combine(directory, RosterFiles.LogName);
        if (File.Exists(log))
            PrivateFiles.Move(log, $"{log}.before-{recovery.Id}");
        DateTimeOffset now = MeshClock.SystemUtcNow;
        Create(options, new RosterFiles(directory), (state.Key, recovery, new EcdsaSignatureVerifier()), new SecureRandom(), now);
        return keyFile;
    }

    /// <summary>Opens the managed network in the state directory of a peer that is not running.</summary>
    /// <exception cref="IOException">The directory is in use, has no managed network, or cannot be written.</exception>
    public static T UseStopped<T>(string statePath, Func<ManagedNetwork, T> use)
    {
        string directory = Path.GetFullPath(UserPath.ExpandHome(statePath));
        if (!RosterFiles.ExistIn(directory))
            throw new IOException($"'{directory}' is not the state directory of a managed network's member; check the path");
        using PeerState state = PeerState.Open(directory);
        RosterFiles files = new(directory);
        ManagedNetwork network = Open(PeerOptions.Unset, files, state.Key, new EcdsaSignatureVerifier(), new SecureRandom()).Network!;
        T result = use(network);
        return network.Fault is { } fault ? throw new IOException(fault) : result;
    }

    /// <inheritdoc cref="MeshRoster.Recover(string, string, To?, string?, bool)" />
    public static bool Recover(ManagedNetwork network, IPeerKey recoveryKey, To? remove, string? lastValid, DateTimeOffset now, bool force = false)
    {
        if (recoveryKey.Id != network.Profile.Root)
            throw new MeshException(
                MeshErrors.Forbidden, $"this is not the recovery key of '{network.Profile.Network}'; use the one that `pigeon init` wrote");
        RosterAdministration administration = new(network, now.ToUnixTimeMilliseconds);
        if (remove is null)
        {
            administration.Promote(recoveryKey);
            return true;
        }

        PeerId admin = administration.FindAdmin(remove.Value);
        bool isImmediate = force || lastValid is not null || network.Roster.RemovalOf(admin) is not null;
        if (isImmediate)
        {
            administration.Override(admin, lastValid, recoveryKey);
        }
        else if (network.Admission.State == MeshRoster.Admission.Removed)
        {
            throw new MeshException(
                MeshErrors.Forbidden,
                "this peer has been removed, so it cannot compare its roster with a member; use another member's state directory, or if a "
                + "thief has removed it, void that with --last-valid or --force");
        }

        administration.Promote(recoveryKey);
        ImmutableArray<PeerId> others = network.Recovery?.Admins.Remove(admin) ?? [];
        ImmutableArray<PeerId> waiting = isImmediate ? others : others.Add(admin);
        if (network.Fault is null)
            network.SetRecovery(waiting.IsEmpty ? null : new PendingRecovery(recoveryKey, waiting));
        return isImmediate;
    }

    /// <exception cref="InvalidDataException">The file has no such key.</exception>
    public static EcdsaPeerKey ReadRecoveryKey(string path)
    {
        try
        {
            string text = new FileInfo(path).Length <= StateFiles.MaxBytes ? File.ReadAllText(path) : "";
            return EcdsaPeerKey.Import(Convert.FromBase64String(text[PemEncoding.Find(text).Base64Data]));
        }
        catch (Exception error) when (error is ArgumentException or CryptographicException)
        {
            throw new InvalidDataException($"'{path}' is not a recovery key; use the file that `pigeon init` wrote", error);
        }
    }

    /// <summary>Returns why the text is not an invitation, or null if it is one.</summary>
    public static string? ValidateInvitation(string text) => Invitation.TryParse(text, out _, out string? error) ? null : error;

    // With a forgotten or wrong key, or a misspelt name, the new network would not see the documents that the operator means to keep.
    private static void RequireOwnDocuments(string directory, PeerOptions options)
    {
        IReadOnlyList<NetworkName> stored = SqliteDocumentStorage.ListNetworksIn(Path.Combine(directory, SqliteDocumentStorage.FileName));
        NetworkName? adopted = options.NetworkKey is null ? default(NetworkName?)
            : EffectiveMeshOptions.KeyOf(options).NameOf(NetworkName.Parse(options.NetworkNameOrDefault));
        if (stored.Count > 0 && !stored.Any(network => network == adopted))
        {
            throw new IOException(
                $"state directory '{directory}' has the documents of another network; to adopt a private network, give its exact name and its "
                + "key (--from-key), and otherwise choose a new directory");
        }
    }

    private static Invitation ParseInvitation(string text) =>
        Invitation.TryParse(text, out Invitation? invitation, out string? error) ? invitation : throw new ValidationException($"Invitation: {error}");

    private static void RequireSameMember(NetworkProfile invited, NetworkProfile saved)
    {
        bool isSameNetwork = invited.Root == saved.Root;
        if (isSameNetwork && invited.Name == saved.Name)
            return;
        throw new ValidationException(
            $"Invitation: it is for '{invited.Name}' in '{invited.Network}', but the state directory belongs to '{saved.Name}' "
            + $"in {(isSameNetwork ? "that" : "another")} managed network; use a new state directory");
    }

    private static void RequireNoContradiction(NetworkProfile profile, PeerOptions options)
    {
        if (options.PeerId is not null)
            throw new ValidationException("PeerId: members of a managed network must prove their ids; omit it");
        if (options.NetworkName is { } network && NetworkName.Parse(network) != profile.Network)
            throw new ValidationException($"NetworkName: this peer belongs to the managed network '{profile.Network}', not to '{network}'; omit it");
        if (options.Name is { } name && Labels.NormalizeName(name) != profile.Name)
            throw new ValidationException($"Name: this peer is '{profile.Name}' in its managed network, not '{name}'; omit it");
        if (NetworkKey.TryParse(options.NetworkKey, out NetworkKey? key, out _) && !profile.Meeting.Span.SequenceEqual(key.Meeting))
            throw new ValidationException("NetworkKey: a managed network has keys of its own; omit it");
    }

    private static PeerOptions Apply(NetworkProfile profile, PeerOptions options)
    {
        RequireNoContradiction(profile, options);
        return options with
        {
            NetworkName = profile.Network.Value,
            Name = profile.Name,
            NetworkKey = NetworkKey.ForRoster(profile.Meeting).ToText(),
            LanDiscovery = options.LanDiscovery ?? (profile.Hubs.IsEmpty ? true : null),
        };
    }
}
