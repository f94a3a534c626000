using Microsoft.Extensions.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Options that the configuration binder fills behave like options that are assigned in code.</summary>
public sealed class OptionsBindingTests
{
    private static readonly string Key = NetworkKey.Create().ToText();

    [Theory]
    [InlineData(null, false)]
    [InlineData("false", false)]
    [InlineData("true", true)]
    public void A_bound_private_network_is_strict_unless_the_configuration_allows_the_fallback(string? configured, bool expected)
    {
        (string, string)[] fallback = configured is null ? [] : [("AllowGlobalFallback", configured)];
        IConfiguration withKey = Configuration([("NetworkName", "payroll"), ("NetworkKey", Key), .. fallback]);
        MeshOptions bound = new(), keyAssignedLater = new();

        withKey.Bind(bound);
        Configuration([("NetworkName", "payroll"), .. fallback]).Bind(keyAssignedLater);
        keyAssignedLater.NetworkKey = Key;

        Assert.All([bound, keyAssignedLater, withKey.Get<MeshOptions>()!], options =>
        {
            Assert.Equal(expected, EffectiveMeshOptions.Of(options.Freeze(), PeerPreferences.Empty).AllowGlobalFallback);
            Assert.Equal(expected, options.AllowGlobalFallback);
        });
    }

    [Fact]
    public void Options_that_the_configuration_leaves_out_come_from_the_state_directory()
    {
        MeshOptions options = new();
        Configuration([("MaxPeers", "5")]).Bind(options);
        Configuration([("MinPeers", "1")]).Bind(options);

        EffectiveMeshOptions choices = EffectiveMeshOptions.Of(options.Freeze(), Remembered());

        Assert.Equal(("remembered", false), (choices.Network.Value, choices.AllowGlobalFallback));
    }

    [Fact]
    public void Values_that_equal_the_defaults_override_the_state_directory()
    {
        MeshOptions bound = new(), assigned = new() { NetworkName = "global", AllowGlobalFallback = true };
        Configuration([("MaxPeers", "5")]).Bind(bound);
        Configuration([("NetworkName", "global"), ("AllowGlobalFallback", "true")]).Bind(bound);

        Assert.All(
            [bound, assigned], options => Assert.Equal(new(NetworkName.Global, true, null), EffectiveMeshOptions.Of(options.Freeze(), Remembered())));
    }

    [Fact]
    public void The_fallback_can_be_allowed_after_its_default_was_read_and_a_key_was_set()
    {
        MeshOptions options = new();
        Assert.True(options.AllowGlobalFallback);

        (options.NetworkKey, options.AllowGlobalFallback) = (Key, true);

        Assert.True(options.AllowGlobalFallback);
    }

    // Covers options that are added later, too.
    [Fact]
    public void Binding_one_option_changes_no_other()
    {
        MeshOptions options = new();
        Configuration([("MaxPeers", "3")]).Bind(options);

        Assert.All(
            typeof(MeshOptions).GetProperties(System.Reflection.BindingFlags.Instance | System.Reflection.BindingFlags.NonPublic)
                .Concat(typeof(MeshOptions).GetProperties()),
            property => Assert.Equal(property.GetValue(new MeshOptions()), property.GetValue(options)));
    }

    private static PeerPreferences Remembered() =>
        PeerPreferences.Empty.WithUse(NetworkName.Parse("remembered"), hub: null, DateTimeOffset.UnixEpoch).WithFallback(allow: false);

    private static IConfiguration Configuration((string Key, string Value)[] values) =>
        new ConfigurationBuilder().AddInMemoryCollection(values.Select(value => KeyValuePair.Create(value.Key, (string?)value.Value))).Build();
}
