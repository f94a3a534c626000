using System.Collections.Immutable;
using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The settings under <c>peerpigeon.services</c>, as documented in <c>reference.conf</c>.</summary>
internal sealed record ServiceSettings(int StreamsPerMember, int Streams, long BufferBytesPerMember, long BufferBytes, TimeSpan Timeout)
{
    // Keep-alives must come before a server drops an idle session.
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(30);

    public static ServiceSettings Default => field ??= SettingsReader.Of(MeshSettings.Reference).Parse(read => Read(read, PeerOptions.Unset));

    public ImmutableArray<ExposeRule> Expose { get; private init; } = [];

    public ImmutableArray<ForwardRule> Forward { get; private init; } = [];

    /// <exception cref="ConfigurationException">A value is invalid, or the network is too open for it.</exception>
    public static ServiceSettings Read(SettingsReader read, PeerOptions options)
    {
        ServiceSettings settings = new(
            read.Count("services.streams-per-member", 1, 8192), read.Count("services.streams", 1, 1_000_000),
            read.Size("services.buffer-bytes-per-member", 0, 1L << 40), read.Size("services.buffer-bytes", 0, 1L << 40),
            read.Time("services.timeout"))
        {
            // The host's ports belong to its declared meshes. A room's members must not reach them.
            Expose = options.IsRoom ? [] : [.. Parse(read, "services.expose", ExposeRule.Parse), .. options.Expose],
            Forward = options.IsRoom ? [] : [.. Parse(read, "services.forward", ForwardRule.Parse), .. options.Forward],
        };
        string? error = settings.Timeout > MaxTimeout ? $"timeout ({settings.Timeout}) must be at most {MaxTimeout.TotalMinutes} minutes"
            : !settings.Expose.IsEmpty && options.NetworkKey is null ? $"expose: {ExposeRule.NeedsPrivateNetwork}"
            : settings.Expose.GroupBy(rule => rule.Service, Topics.Comparer).FirstOrDefault(same => same.Count() > 1) is { } twice
                ? $"expose: the service '{twice.Key}' is listed twice; give each target its own name"
            : null;
        return error is null ? settings : throw new ConfigurationException($"peerpigeon.services.{error}");
    }

    private static T[] Parse<T>(SettingsReader read, string path, Func<string, T> parse)
    {
        try
        {
            return [.. read.Texts(path).Select(parse)];
        }
        catch (FormatException invalid)
        {
            throw new ConfigurationException($"peerpigeon.{path}: {invalid.Message}", invalid);
        }
    }
}
