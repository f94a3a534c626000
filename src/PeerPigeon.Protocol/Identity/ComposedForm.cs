using System.Collections.Frozen;

namespace PeerPigeon.Protocol;

/// <summary>
/// Detects characters that Unicode normalization form NFC would change. .NET cannot do this under <c>InvariantGlobalization</c>, where it reports all
/// text as normalized. Derived from the Unicode Character Database 14.0, excluding characters beyond U+FFFF.
/// </summary>
internal static class ComposedForm
{
    // First and last of each range of characters that NFC replaces.
    private const string Replaced =
        "\u0340\u0341\u0343\u0344\u0374\u0374\u037e\u037e\u0387\u0387\u0958\u095f\u09dc\u09dd\u09df\u09df\u0a33\u0a33\u0a36\u0a36\u0a59\u0a5b\u0a5e\u0a5e"
        + "\u0b5c\u0b5d\u0f43\u0f43\u0f4d\u0f4d\u0f52\u0f52\u0f57\u0f57\u0f5c\u0f5c\u0f69\u0f69\u0f73\u0f73\u0f75\u0f76\u0f78\u0f78\u0f81\u0f81\u0f93\u0f93"
        + "\u0f9d\u0f9d\u0fa2\u0fa2\u0fa7\u0fa7\u0fac\u0fac\u0fb9\u0fb9\u1f71\u1f71\u1f73\u1f73\u1f75\u1f75\u1f77\u1f77\u1f79\u1f79\u1f7b\u1f7b\u1f7d\u1f7d"
        + "\u1fbb\u1fbb\u1fbe\u1fbe\u1fc9\u1fc9\u1fcb\u1fcb\u1fd3\u1fd3\u1fdb\u1fdb\u1fe3\u1fe3\u1feb\u1feb\u1fee\u1fef\u1ff9\u1ff9\u1ffb\u1ffb\u1ffd\u1ffd"
        + "\u2000\u2001\u2126\u2126\u212a\u212b\u2329\u232a\u2adc\u2adc\uf900\ufa0d\ufa10\ufa10\ufa12\ufa12\ufa15\ufa1e\ufa20\ufa20\ufa22\ufa22\ufa25\ufa26"
        + "\ufa2a\ufa6d\ufa70\ufad9\ufb1d\ufb1d\ufb1f\ufb1f\ufb2a\ufb36\ufb38\ufb3c\ufb3e\ufb3e\ufb40\ufb41\ufb43\ufb44\ufb46\ufb4e";

    // Maps a combining character to the base characters with which it composes.
    private static readonly FrozenDictionary<char, string> Joining = new Dictionary<char, string>
    {
        ['\u0300'] = "AEINOUWYaeinouwy\u00a8ÂÊÔÜâêôüĂăĒēŌōƠơƯư\u0391\u0395\u0397\u0399\u039f\u03a5\u03a9\u03b1\u03b5\u03b7\u03b9\u03bf\u03c5\u03c9\u03ca\u03cb\u0415\u0418\u0435\u0438\u1f00\u1f01\u1f08\u1f09\u1f10\u1f11\u1f18\u1f19\u1f20\u1f21\u1f28\u1f29\u1f30\u1f31\u1f38\u1f39\u1f40\u1f41\u1f48\u1f49\u1f50\u1f51\u1f59\u1f60\u1f61\u1f68\u1f69\u1fbf\u1ffe",
        ['\u0301'] = "ACEGIKLMNOPRSUWYZacegiklmnoprsuwyz\u00a8ÂÅÆÇÊÏÔÕØÜâåæçêïôõøüĂăĒēŌōŨũƠơƯư\u0391\u0395\u0397\u0399\u039f\u03a5\u03a9\u03b1\u03b5\u03b7\u03b9\u03bf\u03c5\u03c9\u03ca\u03cb\u03d2\u0413\u041a\u0433\u043a\u1f00\u1f01\u1f08\u1f09\u1f10\u1f11\u1f18\u1f19\u1f20\u1f21\u1f28\u1f29\u1f30\u1f31\u1f38\u1f39\u1f40\u1f41\u1f48\u1f49\u1f50\u1f51\u1f59\u1f60\u1f61\u1f68\u1f69\u1fbf\u1ffe",
        ['\u0302'] = "ACEGHIJOSUWYZaceghijosuwyz\u1ea0\u1ea1\u1eb8\u1eb9\u1ecc\u1ecd",
        ['\u0303'] = "AEINOUVYaeinouvyÂÊÔâêôĂăƠơƯư",
        ['\u0304'] = "AEGIOUYaegiouyÄÆÕÖÜäæõöüǪǫȦȧȮȯ\u0391\u0399\u03a5\u03b1\u03b9\u03c5\u0418\u0423\u0438\u0443\u1e36\u1e37\u1e5a\u1e5b",
        ['\u0306'] = "AEGIOUaegiouȨȩ\u0391\u0399\u03a5\u03b1\u03b9\u03c5\u0410\u0415\u0416\u0418\u0423\u0430\u0435\u0436\u0438\u0443\u1ea0\u1ea1",
        ['\u0307'] = "ABCDEFGHIMNOPRSTWXYZabcdefghmnoprstwxyzŚśŠšſ\u1e62\u1e63",
        ['\u0308'] = "AEHIOUWXYaehiotuwxyÕõŪū\u0399\u03a5\u03b9\u03c5\u03d2\u0406\u0410\u0415\u0416\u0417\u0418\u041e\u0423\u0427\u042b\u042d\u0430\u0435\u0436\u0437\u0438\u043e\u0443\u0447\u044b\u044d\u0456\u04d8\u04d9\u04e8\u04e9",
        ['\u0309'] = "AEIOUYaeiouyÂÊÔâêôĂăƠơƯư",
        ['\u030a'] = "AUauwy",
        ['\u030b'] = "OUou\u0423\u0443",
        ['\u030c'] = "ACDEGHIKLNORSTUZacdeghijklnorstuzÜüƷ\u0292",
        ['\u030f'] = "AEIORUaeioru\u0474\u0475",
        ['\u0311'] = "AEIORUaeioru",
        ['\u0313'] = "\u0391\u0395\u0397\u0399\u039f\u03a9\u03b1\u03b5\u03b7\u03b9\u03bf\u03c1\u03c5\u03c9",
        ['\u0314'] = "\u0391\u0395\u0397\u0399\u039f\u03a1\u03a5\u03a9\u03b1\u03b5\u03b7\u03b9\u03bf\u03c1\u03c5\u03c9",
        ['\u031b'] = "OUou",
        ['\u0323'] = "ABDEHIKLMNORSTUVWYZabdehiklmnorstuvwyzƠơƯư",
        ['\u0324'] = "Uu",
        ['\u0325'] = "Aa",
        ['\u0326'] = "STst",
        ['\u0327'] = "CDEGHKLNRSTcdeghklnrst",
        ['\u0328'] = "AEIOUaeiou",
        ['\u032d'] = "DELNTUdelntu",
        ['\u032e'] = "Hh",
        ['\u0330'] = "EIUeiu",
        ['\u0331'] = "BDKLNRTZbdhklnrtz",
        ['\u0338'] = "\u003c\u003d\u003e\u2190\u2192\u2194\u21d0\u21d2\u21d4\u2203\u2208\u220b\u2223\u2225\u223c\u2243\u2245\u2248\u224d\u2261\u2264\u2265\u2272\u2273\u2276\u2277\u227a\u227b\u227c\u227d\u2282\u2283\u2286\u2287\u2291\u2292\u22a2\u22a8\u22a9\u22ab\u22b2\u22b3\u22b4\u22b5",
        ['\u0342'] = "\u00a8\u03b1\u03b7\u03b9\u03c5\u03c9\u03ca\u03cb\u1f00\u1f01\u1f08\u1f09\u1f20\u1f21\u1f28\u1f29\u1f30\u1f31\u1f38\u1f39\u1f50\u1f51\u1f59\u1f60\u1f61\u1f68\u1f69\u1fbf\u1ffe",
        ['\u0345'] = "\u0391\u0397\u03a9\u03ac\u03ae\u03b1\u03b7\u03c9\u03ce\u1f00\u1f01\u1f02\u1f03\u1f04\u1f05\u1f06\u1f07\u1f08\u1f09\u1f0a\u1f0b\u1f0c\u1f0d\u1f0e\u1f0f\u1f20\u1f21\u1f22\u1f23\u1f24\u1f25\u1f26\u1f27\u1f28\u1f29\u1f2a\u1f2b\u1f2c\u1f2d\u1f2e\u1f2f\u1f60\u1f61\u1f62\u1f63\u1f64\u1f65\u1f66\u1f67\u1f68\u1f69\u1f6a\u1f6b\u1f6c\u1f6d\u1f6e\u1f6f\u1f70\u1f74\u1f7c\u1fb6\u1fc6\u1ff6",
        ['\u0653'] = "\u0627",
        ['\u0654'] = "\u0627\u0648\u064a\u06c1\u06d2\u06d5",
        ['\u0655'] = "\u0627",
        ['\u093c'] = "\u0928\u0930\u0933",
        ['\u09be'] = "\u09c7",
        ['\u09d7'] = "\u09c7",
        ['\u0b3e'] = "\u0b47",
        ['\u0b56'] = "\u0b47",
        ['\u0b57'] = "\u0b47",
        ['\u0bbe'] = "\u0bc6\u0bc7",
        ['\u0bd7'] = "\u0b92\u0bc6",
        ['\u0c56'] = "\u0c46",
        ['\u0cc2'] = "\u0cc6",
        ['\u0cd5'] = "\u0cbf\u0cc6\u0cca",
        ['\u0cd6'] = "\u0cc6",
        ['\u0d3e'] = "\u0d46\u0d47",
        ['\u0d57'] = "\u0d46",
        ['\u0dca'] = "\u0dd9\u0ddc",
        ['\u0dcf'] = "\u0dd9",
        ['\u0ddf'] = "\u0dd9",
        ['\u102e'] = "\u1025",
        ['\u1b35'] = "\u1b05\u1b07\u1b09\u1b0b\u1b0d\u1b11\u1b3a\u1b3c\u1b3e\u1b3f\u1b42",
        ['\u3099'] = "\u3046\u304b\u304d\u304f\u3051\u3053\u3055\u3057\u3059\u305b\u305d\u305f\u3061\u3064\u3066\u3068\u306f\u3072\u3075\u3078\u307b\u309d\u30a6\u30ab\u30ad\u30af\u30b1\u30b3\u30b5\u30b7\u30b9\u30bb\u30bd\u30bf\u30c1\u30c4\u30c6\u30c8\u30cf\u30d2\u30d5\u30d8\u30db\u30ef\u30f0\u30f1\u30f2\u30fd",
        ['\u309a'] = "\u306f\u3072\u3075\u3078\u307b\u30cf\u30d2\u30d5\u30d8\u30db",
    }.ToFrozenDictionary();

    /// <summary>Whether NFC has another character in place of this one, or of this one and that before it.</summary>
    public static bool Rewrites(char before, char character) => IsReplaced(character) || Joins(before, character);

    private static bool IsReplaced(char character)
    {
        for (var i = 0; i < Replaced.Length; i += 2)
        {
            if (character >= Replaced[i] && character <= Replaced[i + 1])
                return true;
        }

        return false;
    }

    private static bool Joins(char before, char character) =>
        (Joining.TryGetValue(character, out string? firsts) && firsts.Contains(before, StringComparison.Ordinal))
        // Korean syllables.
        || (before is >= '\u1100' and <= '\u1112' && character is >= '\u1161' and <= '\u1175')
        || (before is >= '\uac00' and <= '\ud7a3' && (before - '\uac00') % 28 == 0 && character is > '\u11a7' and <= '\u11c2');
}
