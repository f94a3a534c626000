using System.CommandLine;
using System.Net;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Cli.Keys;
using PeerPigeon.Cli.NodeApi;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Join;

/// <summary>Defines and parses the command line of <c>pigeon join</c>.</summary>
internal static class JoinCommand
{
    private const int DefaultMaxPeers = 3;
    private const int DefaultMinPeers = 2;

    private static readonly Argument<Uri?> Hub = new("HUB-URL")
    {
        Description = "The hub, for example ws://127.0.0.1:3000 (ws, wss, http or https); optional with --lan, and in a managed network",
        Arity = ArgumentArity.ZeroOrOne,
        CustomParser = CliOptions.ParseHub,
    };

    private static readonly Option<bool> Lan = new("--lan")
    {
        Description = "Find the network's members in the LAN by mDNS, beside the hub or without one [default: lan.enabled in --config, or off]",
    };

    private static readonly Option<int?> LanPort = CliOptions.Number(
        "--lan-port", 1, ushort.MaxValue, "port", "TCP port at which members in the LAN call this peer, for a firewall rule [default: a random one]");

    private static readonly Option<Uri[]> OtherHubs = CliOptions.OtherHubs(
        "Without HUB-URL, it adds to the hubs saved in --state for this run; `pigeon hubs set` changes those of a whole managed network");
    private static readonly Option<FileInfo?> HubToken = HubTokenFile.ClientOption();
    private static readonly Option<NetworkName?> Network = CliOptions.OptionalNetwork(
        "The home network: 1 to 64 characters, no ':' and no control characters; required, except in a managed network");

    private static readonly Option<FileInfo?> InvitationFile = CliOptions.File(
        "--invitation-file", "File with the output of `pigeon invite`, which names the hub, the managed network and this peer; needs --state");

    private static readonly Option<bool> RequireManaged = new("--require-managed")
    {
        Description = "Refuse to start without an invitation or a managed network in --state, so that a member that has lost its state stays closed",
    };

    private static readonly Option<bool> NoFallback = new("--no-fallback") { Description = "Never fall back to the global network, and stay unlisted" };
    private static readonly Option<bool> Unlisted = new("--unlisted") { Description = "Ask hubs to leave the network out of their lists" };
    private static readonly Option<int?> MaxPeers = CliOptions.Number(
        "--max-peers", 1, 50, "links", $"Maximum number of links, 1 to 50 [default: {DefaultMaxPeers}]");
    private static readonly Option<int?> MinPeers = CliOptions.Number(
        "--min-peers", 0, 50, "links", $"Minimum number of links to maintain, 0 to --max-peers [default: {DefaultMinPeers}, or --max-peers if less]");

    private static readonly Option<bool> Temporary = new("--temporary")
    {
        Description = "Let other members forget this peer once it has left, as for a container without a volume",
    };

    private static readonly Option<string?> Type = new("--node-type")
    {
        Description = "server: leaves link to this peer; leaf: link to one or two servers, forward nothing and hold no records [default: node-type in --config, or member]",
        HelpName = "server|leaf|member",
        CompletionSources = { "server", "leaf", "member" },
        CustomParser = result =>
        {
            string text = result.Tokens[^1].Value;
            if (NodeTypeNames.Parse(text) is null)
                result.AddError($"--node-type '{CliOptions.Shown(text)}' is not a node type; use server, leaf or member");
            return text;
        },
    };

    private static readonly Option<string?> PeerIdText = CliOptions.Peer(
        "--peer-id", "Explicit peer id, 40 hexadecimal characters; the peer then has no key [default: the hash of the peer's key]");

    private static readonly Option<string?> Link = new("--link")
    {
        Description = "Link type to offer: webrtc also works with JavaScript peers; direct needs one peer to accept TCP connections (see --direct-listen) [default: webrtc]",
        HelpName = "webrtc|direct",
        CompletionSources = { WebRtcLinkTransport.KindName, DirectLinkTransport.KindName },
        CustomParser = result =>
        {
            string kind = result.Tokens[^1].Value;
            if (kind is not (WebRtcLinkTransport.KindName or DirectLinkTransport.KindName))
                result.AddError($"--link '{CliOptions.Shown(kind)}' is not a link type; use webrtc or direct");
            return kind;
        },
    };

    private static readonly Option<IPEndPoint?> DirectListen = CliOptions.EndPoint(
        "--direct-listen", "Address and TCP port at which other peers open direct links, for example 0.0.0.0:4001 [default: 127.0.0.1:0, this machine only]");

    private static readonly Option<string?> DirectAdvertise = new("--direct-advertise")
    {
        Description = "Where other peers reach --direct-listen from outside a NAT or proxy, for example ws://example.org:4001 [default: this machine's addresses]",
        HelpName = "URL",
        CustomParser = result =>
        {
            string text = result.Tokens[^1].Value;
            if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url) || url.Scheme is not ("ws" or "wss") || url.Query.Length + url.UserInfo.Length > 0)
                result.AddError($"--direct-advertise '{CliOptions.Shown(text)}' must be ws://HOST:PORT or wss://HOST[:PORT][/PATH], without query or user");
            else if (HostText.IsPort(url.Host) || HostText.IsWildcard(url.DnsSafeHost))
                result.AddError($"--direct-advertise '{CliOptions.Shown(text)}' is not a reachable address; write ws://HOST:PORT with a host that peers can reach");
            return text;
        },
    };

    private static readonly Option<IPEndPoint?> Udp = CliOptions.Udp();
    private static readonly Option<string[]> IceServer = CliOptions.IceServers();
    private static readonly Option<FileInfo?> IceServerFile = CliOptions.IceServerFile();

    private static readonly Option<IPEndPoint?> Http = HttpAddress.Option(
        "Serve the dashboard and HTTP API on this port of 127.0.0.1 (0 picks one), or on IP:PORT; a non-loopback address requires --http-token-file");
    private static readonly Option<FileInfo?> HttpToken = HttpAddress.TokenOption("callers of the HTTP API");
    private static readonly Option<bool> Newcomers = new("--newcomers")
    {
        Description = "Let any peer that can reach --http and knows the network name join through this peer [default: only clients allowed to use the HTTP API]",
    };

    private static readonly Option<FileInfo?> NewcomerToken = HttpAddress.NewcomerTokenOption();
    private static readonly Option<string?> Npm = CliOptions.Directory(
        "--npm", "Directory in which `npm install peerpigeon@1.1.3` was run, for the /peer page [default: the current directory]");
    private static readonly Option<string?> State = CliOptions.Directory(
        "--state", "Directory that keeps the peer's key, id, preferences and data across restarts");

    private static readonly Option<string?> Save = CliOptions.Directory(
        "--save", $"Directory for files that members send, {FileReceiver.MaxFileBytes >> 30} GiB each at most [default: they are refused]");

    private static readonly Option<int?> SaveQuota = CliOptions.Number(
        "--save-quota", 1, 1_000_000, "GiB", $"Total quota in GiB for the --save directory; {DiskQuota.MinFreeBytes >> 30} GiB of the disk stays free in any case [default: {DiskQuota.DefaultQuotaGiB}]");

    private static readonly Option<int?> UploadLimit = CliOptions.Number(
        "--upload-limit", 1, 10_000_000, "kB/s", "Combined rate limit for outgoing files, in kB/s [default: no limit]");

    private static readonly Option<FileInfo?> Secret = CliOptions.File(
        "--network-secret-file", "File with a secret that all members of the network share: outsiders then cannot recognise its peers during fallback, or join with --lan (see docs/security.md)");

    private static readonly Option<FileInfo?> Key = CliOptions.File(
        "--network-key-file", "File with the key of a private network, from `pigeon key new`: only peers that have it can join and read; implies --no-fallback");

    private static readonly Option<FileInfo?> Config = CliOptions.File(
        "--config", "HOCON settings that override the built-in reference.conf; see hocon/node.conf");
    private static readonly Option<bool> Json = new("--json")
    {
        Description = "Events as JSON Lines on standard output, commands as JSON Lines on standard input"
    };
    private static readonly Option<bool> Verbose = new("--verbose") { Description = "Write verbose logs to standard error" };

    public static Command Create(CliEnvironment env)
    {
        Verb verb = new("join", "Run a peer in a named network.")
        {
            Hub, OtherHubs, HubToken, Lan, LanPort, Network, ProfileOptions.Name, ProfileOptions.Tag, Type, Temporary, BucketOption.Kept,
            NoFallback, Unlisted, MaxPeers, MinPeers, PeerIdText, Link, DirectListen, DirectAdvertise, Udp,
            IceServer, IceServerFile, Http, HttpToken, Newcomers, NewcomerToken, Npm, State, Save, SaveQuota, UploadLimit, InvitationFile,
            RequireManaged, Key, Secret, PortOptions.Expose, PortOptions.Forward, Config, Json, Verbose,
        };
        verb.Sections = Sections();
        verb.SetAction(parsed => JoinVerb.RunAsync(Read(parsed), env));
        return verb;
    }

    internal static JoinArguments Read(ParseResult parsed)
    {
        string? invitation = InvitationOf(parsed);
        string? state = parsed.GetValue(State) is { } given ? UserPath.ExpandHome(given) : null;

        // The mesh checks the requirement, once it has completed any interrupted restore.
        bool isManaged = invitation is not null || RosterFiles.ExistIn(state) || parsed.GetValue(RequireManaged);
        if (isManaged && parsed.GetValue(Key) is not null)
            throw Usage.Error("join", "a managed network has keys of its own; omit --network-key-file");
        if (!isManaged && parsed.GetValue(Network) is null)
            throw Usage.Error("join", "option '--network' is required; give the network's name, or --invitation-file or --state for a managed network");
        int maxPeers = parsed.GetValue(MaxPeers) ?? DefaultMaxPeers;
        if (parsed.GetValue(MinPeers) is { } minPeers && minPeers > maxPeers)
            throw Usage.Error("join", $"--min-peers {minPeers} exceeds --max-peers {maxPeers}; lower the minimum or raise the maximum");

        if (parsed.GetValue(SaveQuota) is not null && parsed.GetValue(Save) is null)
            throw Usage.Error("join", "--save-quota requires --save DIR");

        if (parsed.GetValue(Http) is null && (parsed.GetValue(Newcomers) || parsed.GetValue(NewcomerToken) is not null))
            throw Usage.Error("join", "--newcomers and --newcomer-token-file require --http");

        if (parsed.GetValue(Newcomers) && parsed.GetValue(NewcomerToken) is not null)
            throw Usage.Error("join", "--newcomers admits any peer, and --newcomer-token-file only those with a token; use only one");

        (string? name, IReadOnlyDictionary<string, string> tags) = ProfileOptions.Read(parsed, parsed.GetValue(PeerIdText) is not null);
        JoinArguments arguments = new()
        {
            Name = name,
            Tags = tags,
            Hub = parsed.GetValue(Hub),
            Lan = parsed.GetValue(Lan) ? true : null,
            OtherHubs = parsed.GetValue(OtherHubs) ?? [],
            HubToken = HubTokenFile.ReaderOf("join", parsed.GetValue(HubToken)),
            Network = parsed.GetValue(Network),
            Invitation = invitation,
            RequiresManaged = parsed.GetValue(RequireManaged) || parsed.GetValue(Network) is null,      // only a managed network needs no name
            IsManaged = isManaged,
            Expose = PortOptions.ReadExposed(parsed, isPrivate: isManaged || parsed.GetValue(Key) is not null),
            Forward = PortOptions.ReadForwarded(parsed),
            AllowFallback = !parsed.GetValue(NoFallback),
            Unlisted = parsed.GetValue(Unlisted) ? true : null,
            NodeType = NodeTypeNames.Parse(parsed.GetValue(Type)),
            IsTemporary = parsed.GetValue(Temporary),
            Buckets = parsed.GetResult(BucketOption.Kept) is null ? null : parsed.GetValue(BucketOption.Kept),
            MaxPeers = maxPeers,
            MinPeers = parsed.GetValue(MinPeers) ?? Math.Min(DefaultMinPeers, maxPeers),
            PeerId = parsed.GetValue(PeerIdText),
            Link = new(
                parsed.GetValue(Link), parsed.GetValue(Udp),
                [.. CliOptions.IceServersOf("join", parsed.GetValue(IceServer), parsed.GetValue(IceServerFile))])
            {
                LanPort = parsed.GetValue(LanPort),
                DirectListen = parsed.GetValue(DirectListen),
                DirectAdvertise = parsed.GetValue(DirectAdvertise),
            },
            Http = parsed.GetValue(Http),
            HttpToken = HttpAddress.TokenOf("join", parsed.GetValue(Http), parsed.GetValue(HttpToken)),
            AllowsAnyNewcomer = parsed.GetValue(Newcomers),
            NewcomerToken = HttpAddress.NewcomerTokenOf("join", parsed.GetValue(NewcomerToken)),
            NpmDirectory = parsed.GetValue(Npm),
            StatePath = parsed.GetValue(State),
            SavePath = parsed.GetValue(Save),
            SaveQuotaBytes = (long)(parsed.GetValue(SaveQuota) ?? DiskQuota.DefaultQuotaGiB) << 30,
            UploadLimit = parsed.GetValue(UploadLimit) * 1000L,
            NetworkSecret = parsed.GetValue(Secret) is { } file ? ReadSecret(file) : null,
            NetworkKey = KeyOf(parsed),
            Config = parsed.GetValue(Config),
            Json = parsed.GetValue(Json),
            Verbose = parsed.GetValue(Verbose),
        };
        if (arguments.Lan is not null || arguments.Config is null)
            CheckLan(arguments, usesLan: arguments.Lan is not null);
        return arguments;
    }

    /// <summary>Checks the arguments that depend on LAN discovery, which the settings can turn on too.</summary>
    internal static void CheckLan(JoinArguments arguments, bool usesLan)
    {
        if (!usesLan && arguments is { Hub: null, IsManaged: false })
            throw Usage.Error("join", "<HUB-URL> is missing; give a hub such as ws://127.0.0.1:3000, or --lan to find members in the LAN");
        if (!usesLan && arguments is { Link.LanPort: not null } and ({ IsManaged: false } or { Hub: not null }))
            throw Usage.Error("join", "--lan-port requires --lan");
        if (usesLan && arguments.PeerId is not null)
            throw Usage.Error("join", "--lan and --peer-id cannot be used together: members must prove their ids, and an explicit id has no key");
        bool hasToken = arguments.HubToken is not null || arguments.NewcomerToken is not null
            || arguments.OtherHubs.Prepend(arguments.Hub).Any(hub => hub is not null && LanSettings.HasToken(hub));
        if (usesLan && hasToken && arguments is { NetworkKey: null, NetworkSecret: null, IsManaged: false })
        {
            throw Usage.Error("join", "--lan would admit anyone in the LAN who knows the network's name, without the token; "
                + "give the members --network-key-file or --network-secret-file");
        }
    }

    private static string? InvitationOf(ParseResult parsed)
    {
        if (parsed.GetValue(InvitationFile) is not { } file)
            return null;
        if (parsed.GetValue(State) is null || parsed.GetValue(PeerIdText) is not null)
            throw Usage.Error("join", "an invitation admits one identity key, which has to be kept; give --state DIR, and no --peer-id");
        string text = SecretFile.Read("join", "--invitation-file", file);
        return ManagedSetup.ValidateInvitation(text) is not { } error
            ? text
            : throw new CliException(ExitCodes.UsageError, $"pigeon join: --invitation-file '{CliOptions.Shown(file.Name)}': {error}");
    }

    private static NetworkKey? KeyOf(ParseResult parsed)
    {
        if (parsed.GetValue(Key) is not { } file)
            return null;
        if (parsed.GetValue(Network) is { IsGlobal: true })
            throw Usage.Error("join", "--network-key-file makes a network private, and 'global' is public; choose another with --network");
        if (parsed.GetValue(PeerIdText) is not null)
            throw Usage.Error("join", "--network-key-file and --peer-id cannot be used together: members must prove their ids, and an explicit id has no key");
        return KeyCommand.Read("join", "--network-key-file", file);
    }

    private static string ReadSecret(FileInfo file)
    {
        string secret = SecretFile.Read("join", "--network-secret-file", file);
        return secret.Length > 0
            ? secret
            : throw new CliException(
                ExitCodes.UsageError, $"pigeon join: --network-secret-file '{CliOptions.Shown(file.Name)}' is empty; write one secret into it");
    }

    private static List<(string Title, IReadOnlyList<string> Lines)> Sections() =>
    [
        ("Examples",
        [
            "pigeon join ws://127.0.0.1:3000 --network gaming",
            "pigeon join ws://127.0.0.1:3000 --network work --no-fallback --state ~/.pigeon/work",
            "pigeon join ws://127.0.0.1:3000 --network fleet --name edge-1 --tag role=edge --node-type leaf",
            "pigeon join ws://127.0.0.1:3000 --network family --network-key-file family.key",
            "pigeon join --invitation-file shop-31.txt --state shop --require-managed      (the invitation is needed only once)",
            "pigeon join --state office --forward 2222=shop-31/ssh      (the shop runs with --expose ssh=127.0.0.1:22)",
            "pigeon join --lan --network shop --network-key-file shop.key      (members in one LAN: no hub is needed)",
            "pigeon join ws://127.0.0.1:3000 --network gaming --json --http 8080",
            "pigeon join http://127.0.0.1:8080 --network gaming      (the address of a member with --http: no hub is needed)",
        ]),
        ("On a terminal",
        [
            "Each line is broadcast to the network.",
            .. TextCommands.Help,
        ]),
        ("With --json",
        [
            "Standard output, one object per line, each with event, timestamp (ms since 1970) and peer (this one's id):",
            "ready              http: the API's URL, or null",
            "status             status: the response of GET /api/status, without problems",
            "network            networkName, originalNetworkName, fallbackMode, message",
            "peer-connected     peerId, networkName, link; peer-disconnected has a reason too",
            "member-joined      peerId, networkName, name, tags, nodeType, verified; member-left without the last three",
            "message            from, content, networkName, messageId, hops, direct, encrypted (for this peer or a group), verified,",
            "                   fromName if the sender has a name, and bridged if a bridge forwarded it;",
            "                   after subscribe also topic, fromRoles, headers, group, missed (messages lost before this one) and attempt",
            "request            requestId, topic, from, fromName, fromRoles, content, headers, networkName, timeLeftMs: after serve; reply with answer;",
            "                   messageId and attempt are null unless it is a durable message, and subscriber unless it is an event",
            "receipt            messageId, ok, error: when an enqueued message is handled, rejected, expired, cancelled or dead",
            "messages-missed    origin, networkName, count",
            "binary, stream     from, size, sha256; streams have additional fields",
            "file-saved         from, streamId, path: with --save",
            "dht-changed        key, found: after dhtSubscribe",
            "document-changed   name, document (null: deleted, or not readable), isDeleted, bucket (if one was named): after storeWatch",
            "admission          state (waiting, member, refused or removed) and reason, in a managed network",
            "error              code, message",
            "reply              id, ok, result or error: one for each command",
            $"Standard input: {{\"id\":1,\"cmd\":NAME,…}}; NAME is one of {string.Join(", ", LineCommands.Names)}.",
            "send               content",
            "dm, binary         to, and content for dm or base64 for binary",
            "connect            url (optional)",
            "network            name",
            "fallback           allow: true or false",
            "dhtPut             key, value; dhtGet, dhtDelete and dhtSubscribe need only key",
            "docs/internals/json-lines.md lists the fields of the commands for topics, durable messages, documents, streams and managed networks.",
            $"A line holds at most {JsonCommandLoop.MaxLineBytes} bytes; {JsonCommandLoop.MaxRunning} commands may be in progress at once.",
            $"In addition, {JsonCommandLoop.MaxAsking} ask commands may wait for their replies.",
            "The peer keeps running after standard input ends, until quit, SIGINT or SIGTERM.",
            $"After a signal, new requests go to other members, and running ones have {JoinSession.RequestTimeout.TotalSeconds:0} s to be answered.",
            $"If the hub is down, the peer reports {MeshErrors.HubUnreachable} once and keeps retrying.",
        ]),
        ("With --state DIR",
        [
            "Stores the key, the ids used, recent networks and hubs, and the last /fallback choice;",
            "that choice applies at the next start unless --no-fallback is given.",
            "Only one peer can use the directory at a time; a second one exits with code 1.",
            "A damaged or missing preferences.json disables fallback; a damaged key file, peer.json, is left unchanged and prevents startup.",
        ]),
        HelpWithSections.Environment("NO_COLOR   disable colours", "TERM=dumb  disable colours and the interactive prompt"),
        ("Error codes", [.. MeshErrors.All.Select(error => $"{error.Code,-18}  {error.Meaning}")]),
        HelpWithSections.Exits,
    ];
}
